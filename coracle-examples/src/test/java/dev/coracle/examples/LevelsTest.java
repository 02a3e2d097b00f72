package dev.coracle.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.RaftClient;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Level 5 with real members, among them those of release 86047c16, which must never meet anything new. */
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LevelsTest {
    /** Adds 1 to the counter "uses", with a field 3 in the operation. */
    private static final String NEWER_ADD =
            "0801" + "2217" + "1215" + "c23e12" + "0a0c636f756e7465723a75736573" + "10011801";

    /** Numbers that are their own levels. */
    private static final class LeveledNumbers implements Codec.Leveled<Long> {
        @Override
        public int levelOf(Long command) {
            return command.intValue();
        }

        @Override
        public byte[] encode(Long value) {
            return Codec.int64().encode(value);
        }

        @Override
        public Long decode(byte[] bytes) {
            return Codec.int64().decode(bytes);
        }
    }

    /** A directory and an address, and the version that runs there at the moment. */
    private final class Seat {
        final String address = Ports.addresses(1).get(0);
        final Path directory = Files.createTempDirectory(folder, "member");
        Side side = current;
        String machine = "";

        Seat() throws IOException {}

        String tryStart(Side version, String machine, String join) throws Exception {
            side = version;
            this.machine = machine;
            return perform("start", machine, directory.toString(), join);
        }

        Seat start(Side version, String machine, String join) throws Exception {
            assertThat(tryStart(version, machine, join)).isEmpty();
            return this;
        }

        void restart(Side version, String machine) throws Exception {
            perform("stop");
            start(version, machine, "");
        }

        String perform(String verb, String... arguments) throws Exception {
            return side.perform(Stream.concat(Stream.of(verb, address), Stream.of(arguments))
                    .toArray(String[]::new));
        }

        void lead() throws Exception {
            Await.until("the member leads", () -> perform("lead").isEmpty());
        }

        /** Proposes a command that needs a level, and expects the right sum. Just after a restart, a member may be silent. */
        void add(int level) throws Exception {
            sum += level;
            Await.until("the command is applied", () -> {
                String answer = perform("add", "" + level);
                assertThat(answer).matches(sum + "|REFUSED RETRY.*");
                return answer.equals("" + sum);
            });
        }

        void assertRefuses(int level, String reason) throws Exception {
            Await.until("the refusal says: " + reason, () -> {
                String answer = perform("add", "" + level);
                assertThat(answer).startsWith("REFUSED RETRY");
                return answer.contains(reason);
            });
        }

        String clusterFile() throws IOException {
            return Files.readString(directory.resolve("cluster"));
        }

        /** Makes a backup of the stopped member, which takes no new snapshot, and starts the member again. */
        String backup() throws Exception {
            String file = folder.resolve("backup").toString();
            perform("stop");
            assertThat(perform("backup", directory.toString(), file)).isEmpty();
            start(side, machine, "");
            return file;
        }

        /** Restores a backup of this member, without starting it. */
        Seat copy(Side restorer) throws Exception {
            Seat copy = new Seat();
            assertThat(restorer.perform("restore", "", backup(), copy.directory.toString()))
                    .isEmpty();
            return copy;
        }
    }

    @TempDir
    Path folder;

    private final LevelParticipant here = new LevelParticipant();
    private final Side current = here;
    private final Side released = order -> Side.in(this.process).perform(order);
    private Process process;
    private long sum;

    static List<Path> release() throws IOException {
        return Released.matching(version -> version.endsWith("86047c16"));
    }

    static Stream<Arguments> machines() throws IOException {
        return release().stream().flatMap(path -> Stream.of(Arguments.of(path, "heap"), Arguments.of(path, "disk")));
    }

    @AfterEach
    void end() throws InterruptedException {
        here.close();
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("release")
    @NeedsReleases
    void aMixedStoreLogsNothingNewAndGoesBack(Path release) throws Exception {
        process = Released.start(release, LevelParticipant.class);
        Seat older = new Seat().start(released, "store", "");
        Seat newer = new Seat().start(current, "store", older.address);
        int uses = 0;
        for (Seat leader : List.of(older, newer)) {
            leader.lead();
            for (Seat seat : List.of(older, newer)) {
                uses += 2;
                assertThat(seat.perform("use the store")).isEqualTo("" + uses);
            }
        }
        assertThatThrownBy(() -> proposeNewerAdd(newer)).hasMessageContaining("field 3 of AddRequest is not known");
        assertThatThrownBy(() -> proposeNewerAdd(older)).hasMessageContaining("field 3 of AddRequest is not known");
        Seat copy = newer.copy(released);
        assertThat(released.perform("audit", copy.address, copy.directory.toString()))
                .isEqualTo("[Age, Begin, Compact, Grant, Renew, Revoke, SetLimits, Write]");

        // The release logs the unknown field, and both versions apply the rest.
        older.lead();
        proposeNewerAdd(older);
        assertThat(newer.perform("verify")).isEqualTo("[]");

        newer.perform("snapshot");
        newer.restart(released, "store");
        newer.lead();
        assertThat(newer.perform("use the store")).isEqualTo("" + (uses + 3));
        assertThat(older.perform("verify")).isEqualTo("[]");
    }

    private static void proposeNewerAdd(Seat seat) {
        try (var client = RaftClient.builder(Codec.bytes(), Codec.bytes())
                .kind(ClusterKind.STORE)
                .addresses(seat.address)
                .requestTimeout(Duration.ofSeconds(30))
                .open()) {
            client.propose(HexFormat.of().parseHex(NEWER_ADD)).join();
        }
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("machines")
    @NeedsReleases
    void level5WaitsForTheLastReleasedMemberAndThenKeepsItOut(Path release, String machine) throws Exception {
        process = Released.start(release, LevelParticipant.class);
        boolean disk = machine.equals("disk");
        Seat first = new Seat().start(released, machine, "");
        Seat second = new Seat().start(current, machine, first.address);
        assertThat(first.perform("versions")).isEqualTo(disk ? "[level 4, level 4]" : "[level 3, level 3]");
        assertThat(second.perform("versions"))
                .isEqualTo(disk ? "[level 3 on disk, level 10 on disk]" : "[level 3, level 10]");

        second.assertRefuses(5, "needs Coracle level 5: the leader runs an older Coracle");
        try (var client = RaftClient.builder(new LeveledNumbers(), Codec.int64())
                .addresses(first.address)
                .requestTimeout(Duration.ofSeconds(30))
                .open()) {
            assertThatThrownBy(client.propose(5L)::join).hasMessageContaining("the leader runs an older Coracle");
        }
        second.add(3);
        second.lead();
        second.assertRefuses(5, "needs Coracle level 5: member 1 has Coracle level 3");
        first.assertRefuses(5, "member 1 has Coracle level 3");
        if (disk) {
            second.add(4);
        } else {
            second.assertRefuses(4, "has its state machine on the heap");
        }

        // All have level 5, but no command has needed it.
        first.restart(current, machine);
        first.lead();
        first.add(3);
        first.perform("snapshot");
        first.restart(released, machine);
        first.lead();
        first.add(1);

        first.restart(current, machine);
        first.lead();
        first.add(5);
        Seat copy = first.copy(released);
        String outcome = copy.tryStart(released, machine, "");
        if (outcome.isEmpty()) {
            outcome = copy.perform("add", "1");
            copy.perform("stop");
        }
        assertThat(outcome).contains("type: 6 is not known here", "update this node");
        first.lead();
        first.perform("snapshot");
        assertThat(released.perform("restore", "", first.backup(), new Seat().directory.toString()))
                .contains("version: 3 is not known here, update this node");
        first.lead();
        assertThat(new Seat().tryStart(released, machine, first.address))
                .contains("requires Coracle level 5", "has Coracle level 3: upgrade it before it joins");
        second.perform("stop");
        assertThat(second.tryStart(released, machine, "")).contains("has format 4", "or a newer one");
        copy.start(current, machine, "").add(1);
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("release")
    @NeedsReleases
    void aReleasedLeaderOnDiskDoesNotTakeLevel5ForADisk(Path release) throws Exception {
        process = Released.start(release, LevelParticipant.class);
        Seat first = new Seat().start(released, "heap", "");
        Seat second = new Seat().start(current, "heap", first.address);
        first.restart(released, "disk");
        first.lead();
        first.assertRefuses(4, "2 has its state machine on the heap");

        second.restart(current, "disk");
        first.lead();
        first.add(4);
        assertThat(second.clusterFile()).startsWith("format=3\nlowest-level=4\n");
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClusterMovesToDiskBeforeOrAfterLevel5AndItsCopiesRequireBoth(boolean levelFirst) throws Exception {
        Seat first = new Seat().start(current, "heap", "");
        Seat second = new Seat().start(current, "heap", first.address);
        first.add(levelFirst ? 5 : 1);
        first.restart(current, "disk");
        first.lead();
        first.perform("snapshot");
        first.assertRefuses(4, "member 2 has its state machine on the heap");
        first.restart(current, "heap");

        first.restart(current, "disk");
        second.restart(current, "disk");
        first.lead();
        first.add(4);
        assertThat(second.clusterFile()).startsWith(levelFirst ? "format=4" : "format=3");
        first.add(5);
        assertThat(new Seat().tryStart(current, "heap", first.address)).contains("has its state machine on the heap");

        Seat fromLog = first.copy(current);
        first.lead();
        first.perform("snapshot");
        Seat fromSnapshot = first.copy(current);
        second.perform("stop");
        assertThat(second.perform("recover", second.directory.toString())).isEmpty();
        for (Seat copy : List.of(fromLog, fromSnapshot, second)) {
            assertThat(copy.tryStart(current, "heap", ""))
                    .contains("it is on the heap", "requires Coracle level 5 (a DiskStateMachine)");
            assertThat(copy.start(current, "disk", "").perform("add", "5")).isEqualTo("" + (sum + 5));
        }
    }
}
