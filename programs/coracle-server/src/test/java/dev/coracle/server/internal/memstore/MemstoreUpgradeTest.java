package dev.coracle.server.internal.memstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.effects.Once;
import dev.coracle.server.internal.settings.RaftifyConfig;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Upgrades three members of the newest release, the leader first, while values are inserted and deleted. */
@Tag("long")
@Tag("every-commit")
@Timeout(180)
class MemstoreUpgradeTest {
    private static final String ANSWER = "answer: ";
    private static final int SEGMENT_BYTES = 4 << 20;
    private static final PutOrDeleteCommand DELETE = new PutOrDeleteCommand(0, null, null);

    /**
     * Runs memstore's state machine on released jars, which do not include the examples. Each line of input, a directory and an
     * address, starts or stops a member.
     */
    public static final class OldMembers {
        private OldMembers() {}

        /** The arguments are the founder's address, and the request timeout in milliseconds. */
        public static void main(String[] arguments) throws Exception {
            Map<String, Raft<MapCommand, Boolean, InMemoryMapStateMachine>> running = new HashMap<>();
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] member = line.split("\t", -1);
                try (Raft<MapCommand, Boolean, InMemoryMapStateMachine> raft = running.remove(line)) {
                    if (raft == null) {
                        var builder = Raft.builder(new InMemoryMapStateMachine(), MapCommand.CODEC, MapCommand.RESULT)
                                .dataDirectory(Path.of(member[0]))
                                .raftAddress(member[1])
                                .segmentBytes(SEGMENT_BYTES)
                                .requestTimeout(Duration.ofMillis(Long.parseLong(arguments[1])));
                        running.put(
                                line, (member[1].equals(arguments[0]) ? builder : builder.join(arguments[0])).start());
                    } else {
                        // Fails if the member has stopped, or cannot apply the log.
                        raft.read(InMemoryMapStateMachine::pin).join();
                    }
                } catch (Exception e) {
                    System.out.println(ANSWER + e);
                    continue;
                }
                System.out.println(ANSWER + "done");
            }
            System.exit(0);
        }
    }

    @TempDir
    Path folder;

    private final Map<Integer, Raft<MapCommand, Boolean, InMemoryMapStateMachine>> upgraded = new ConcurrentHashMap<>();

    /** Whether a key must have a value, by its acknowledged commands. */
    private final Map<Long, Boolean> expected = new ConcurrentHashMap<>();

    private volatile boolean over;
    private List<String> addresses;
    private Process old;

    @AfterEach
    void end() throws InterruptedException {
        over = true;
        upgraded.values().forEach(Raft::close);
        old.destroyForcibly().waitFor();
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void noMemberStops(Path version) throws Exception {
        addresses = Ports.addresses(3);
        old = Released.start(version, OldMembers.class, addresses.get(0), "30000");
        for (int id = 1; id <= 3; id++) {
            assertThat(toggleOld(id)).isEqualTo("done");
        }
        CompletableFuture<Void> load = CompletableFuture.runAsync(this::load, task -> new Thread(task).start());

        upgrade(1);
        checkDeletion(1);
        List<MemberReport> reports = upgraded.get(1).reports().join();
        assertThat(MemberReport.problems(reports)).noneMatch(problem -> problem.contains("does not answer"));
        Await.until("the upgraded member leads", () -> succeeds(upgraded.get(1).transferLeadership(1)));
        checkDeletion(1);
        upgrade(2);
        checkDeletion(2);

        // The leader restarts while the last old member is down.
        assertThat(toggleOld(3)).isEqualTo("done");
        upgraded.remove(1).close();
        start(1);
        checkDeletion(1);
        start(3);
        checkDeletion(1);
        Await.until("the load deletes", () -> expected.containsValue(false));

        over = true;
        load.join();
        for (var member : upgraded.values()) {
            ImmutableLongToStringMap map =
                    member.read(InMemoryMapStateMachine::pin).join();
            expected.forEach((key, present) ->
                    assertThat(map.get(key) != null).as("key %d", key).isEqualTo(present));
        }
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void aRequiredVersionKeepsReleasedMembersOut(Path version) throws Exception {
        addresses = Ports.addresses(3);
        old = Released.start(version, OldMembers.class, addresses.get(0), "30000");
        assertThat(toggleOld(1)).isEqualTo("done");
        var second = versioned(2).join(addresses.get(0)).start();
        upgraded.put(2, second);
        assertRefused(second, "1 has application version 0");
        Await.until("the new member leads", () -> succeeds(second.transferLeadership(2)));
        assertRefused(second, "member 1 has application version 0");

        assertThat(toggleOld(1)).isEqualTo("done");
        versioned(1).start().close();
        assertThat(toggleOld(1)).as("the way back is open").isEqualTo("done");
        assertThat(toggleOld(1)).isEqualTo("done");
        upgraded.put(1, versioned(1).start());
        checkDeletion(2);

        assertThat(toggleOld(3)).contains("the cluster requires application version 1");
        upgraded.remove(1).close();
        assertThat(toggleOld(1)).contains("is too old for");
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void aRollbackResetsTheWindowWhoseEndKeepsReleasedMembersOut(Path version) throws Exception {
        addresses = Ports.addresses(2);
        old = Released.start(version, OldMembers.class, addresses.get(0), "30000");
        assertThat(toggleOld(1)).isEqualTo("done");
        assertThat(toggleOld(1)).isEqualTo("done");
        builder(1).start().close();
        addADayOfRunningTime();
        assertThat(remainingWindowAfterAStart()).isLessThanOrEqualTo(Duration.ofDays(6));

        assertThat(toggleOld(1)).as("the rollback").isEqualTo("done");
        assertThat(toggleOld(1)).isEqualTo("done");
        assertThat(remainingWindowAfterAStart()).isGreaterThan(Duration.ofDays(6));

        addADayOfRunningTime();
        upgraded.put(1, builder(1).rollbackWindow(Duration.ofDays(1)).start());
        Await.until("the raise", () -> upgraded.get(1).reports().join().get(0).requiredLevel() == 11);
        assertThat(toggleOld(2)).contains("has Coracle level 10: upgrade it before it joins");
        upgraded.remove(1).close();
        assertThat(toggleOld(1)).contains("has format 9", "start the version that wrote it, or a newer one");
    }

    private void addADayOfRunningTime() throws IOException {
        try (var markers = Files.newDirectoryStream(folder.resolve("m1"), "ran-level-11.*")) {
            Path marker = markers.iterator().next();
            Files.move(marker, Path.of(marker.toString().replaceFirst("\\d+$", "86400000")));
        }
    }

    private Duration remainingWindowAfterAStart() throws Exception {
        try (var member = builder(1).start()) {
            member.propose(DELETE).join();
            return member.reports().join().get(0).rollbackRemaining();
        }
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#belowLevel10")
    @NeedsReleases
    void aReleaseBelowLevel10IsRefusedAndItsDirectoriesAreOpened(Path version) throws Exception {
        addresses = Ports.addresses(4);
        old = Released.start(version, OldMembers.class, addresses.get(0), "30000");
        for (int id : List.of(1, 2, 3, 2)) {
            assertThat(toggleOld(id)).isEqualTo("done");
        }
        assertThatThrownBy(builder(2)::start)
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("member 1 at " + addresses.get(0), "below level 10", "stop all members");
        assertThatThrownBy(builder(4).join(addresses.get(0))::start)
                .hasMessageContainingAll("below level 10", "stop all members");
        Files.move(folder.resolve("m4"), folder.resolve("refused"));
        assertThat(toggleOld(2)).as("the refused start has changed nothing").isEqualTo("done");

        assertThat(toggleOld(3)).isEqualTo("done");
        assertThat(toggleOld(1)).isEqualTo("done");
        old.destroyForcibly().waitFor();
        upgraded.put(1, builder(1).start());
        upgraded.put(2, builder(2).start());
        // The cluster has never required a level, and the third member is down.
        upgraded.get(1).propose(new InsertCommand(7, "new"), Once.key("first")).join();
        Await.until(
                "two of three members raise the level",
                () -> Files.readString(folder.resolve("m1/cluster")).contains("lowest-level=10"));

        // The release repeats a refused request until it times out.
        old = Released.start(version, OldMembers.class, addresses.get(0), "500");
        Await.until("the refusal of a joiner", () -> toggleOld(4).contains("to release 10 first"));
        String start = toggleOld(3);
        assertThat(start.equals("done") ? toggleOld(3) : start)
                .as("a read on the old member")
                .isNotEqualTo("done");
        old.destroyForcibly().waitFor();
        upgraded.put(3, builder(3).start());
        assertThat(upgraded.get(3).read(map -> map.get(7)).join()).isEqualTo("new");
    }

    private String toggleOld(int id) throws IOException {
        old.outputWriter()
                .append(folder.resolve("m" + id) + "\t" + addresses.get(id - 1) + "\n")
                .flush();
        return old.inputReader()
                .lines()
                .filter(line -> line.startsWith(ANSWER))
                .findFirst()
                .orElseThrow()
                .substring(ANSWER.length());
    }

    private RaftBuilder<MapCommand, Boolean, InMemoryMapStateMachine> builder(int id) throws Exception {
        return CommandLine.populateCommand(
                        new MemstoreOptions(),
                        "--raft-addr=" + addresses.get(id - 1),
                        "--data-dir=" + folder.resolve("m" + id))
                .builder(new InMemoryMapStateMachine(), RaftifyConfig.DEFAULT)
                .segmentBytes(SEGMENT_BYTES);
    }

    private RaftBuilder<MapCommand, Boolean, InMemoryMapStateMachine> versioned(int id) throws Exception {
        return builder(id).applicationVersion(1).commandVersion(command -> 1);
    }

    private void upgrade(int id) throws Exception {
        assertThat(toggleOld(id)).isEqualTo("done");
        start(id);
    }

    private void start(int id) throws Exception {
        upgraded.put(id, builder(id).start());
        int before = expected.size();
        Await.until("the load goes on", () -> expected.size() > before + 10);
    }

    private void checkDeletion(int id) throws Exception {
        Await.until("a deletion is accepted", () -> succeeds(upgraded.get(id).propose(DELETE)));
    }

    private static void assertRefused(Raft<MapCommand, Boolean, InMemoryMapStateMachine> member, String reason) {
        assertThatThrownBy(member.propose(DELETE)::join)
                .cause()
                .hasMessageContaining(reason)
                .isInstanceOfSatisfying(
                        RaftException.class, e -> assertThat(e.certainty()).isEqualTo(RaftException.Certainty.RETRY));
    }

    private void load() {
        for (long key = 1; !over; key++) {
            LockSupport.parkNanos(5_000_000); // Only limits the rate.
            var member = upgraded.get((int) (key % 3) + 1);
            if (member != null && succeeds(member.propose(new InsertCommand(key, "value")))) {
                try {
                    expected.put(
                            key,
                            key % 2 == 0
                                    || !member.propose(new PutOrDeleteCommand(key, null, null))
                                            .join());
                } catch (CompletionException e) {
                    if (RaftException.of(e).certainty() != RaftException.Certainty.UNKNOWN) {
                        expected.put(key, true);
                    }
                }
            }
        }
    }

    private static boolean succeeds(CompletableFuture<?> request) {
        return request.handle((result, error) -> error == null).join();
    }
}
