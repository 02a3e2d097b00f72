package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.lab.integration.Participant.Kind;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A release and this version share a cluster that the release has founded. Each leads, sends its snapshot to a joiner of the
 * other, serves the other's clients, continues on the other's directories, and restores the other's backups.
 */
@Tag("long")
@Tag("every-commit")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MixedVersionsTest {
    /** A member, and the version that runs it at the moment. */
    private static final class Seat {
        final String address;
        final Path directory;
        Side side;

        Seat(String address, Path directory, Side side) {
            this.address = address;
            this.directory = directory;
            this.side = side;
        }

        void start(String join) throws Exception {
            side.perform("start", address, directory.toString(), join);
        }

        void restartOn(Side next) throws Exception {
            perform("stop");
            side = next;
            start("");
        }

        String perform(String verb) throws Exception {
            return side.perform(verb, address);
        }

        long number(String verb) throws Exception {
            return Long.parseLong(perform(verb));
        }
    }

    @TempDir
    Path folder;

    private final List<Seat> seats = new ArrayList<>();
    private Process process;
    private Side released;
    private Side current;
    private long sum;

    static List<Arguments> mixtures() throws IOException {
        List<Arguments> mixtures = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            for (Path version : Released.newest()) {
                mixtures.add(Arguments.of(version, kind));
            }
        }
        return mixtures;
    }

    @AfterEach
    void endRelease() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @ParameterizedTest
    @MethodSource("mixtures")
    @NeedsReleases
    void aMixedClusterWorksWhicheverVersionGrowsIt(Path version, Kind kind) throws Exception {
        process = Released.start(version, Participant.class, kind.name());
        try (Participant here = new Participant(kind)) {
            current = here;
            released = Side.in(process);
            assertThat(released.perform("origin", "")).contains("/" + version.getFileName() + "/");
            runClusterGrownBy(released);
            runClusterGrownBy(current);
        }
    }

    private void runClusterGrownBy(Side grower) throws Exception {
        sum = 0;
        Seat first = newSeat(released);
        first.start("");
        if (grower.equals(current)) {
            // A cluster that this version founded would not admit the release.
            first.restartOn(current);
        }
        seats.add(first);
        Seat second = joinBySnapshot(first, first);
        assertAllServe();

        lead(second);
        // Through a follower, which passes the request on.
        joinBySnapshot(second, first);
        assertAllServe();
        assertThat(other(second.side).perform("verify", second.address)).isEqualTo("[]");

        String backup = folder.resolve("backup").toString();
        first.side.perform("backup", first.address, backup);
        assertRestores(second.side, backup, second.side);
        first.side.perform("backup as operator", second.address, backup);
        assertRestores(first.side, backup, second.side);

        // The founder's directory goes to the other version and comes back, with a snapshot and entries of each.
        for (int i = 0; i < 2; i++) {
            first.perform("snapshot");
            add(first);
            first.restartOn(other(first.side));
            lead(first);
            assertAllServe();
        }
        if (grower.equals(current)) {
            assertServesReleasedClientsAtLevel11();
        }
        // The leader last, so that no election begins.
        while (!seats.isEmpty()) {
            seats.remove(seats.size() - 1).perform("stop");
        }
    }

    private void assertServesReleasedClientsAtLevel11() throws Exception {
        for (Seat seat : seats) {
            if (seat.side.equals(released)) {
                seat.restartOn(current);
            }
        }
        Side.requireLevel11(seats.get(0).address);
        lead(seats.get(0));
        assertAllServe();
        String backup = folder.resolve("backup").toString();
        released.perform("backup as operator", seats.get(0).address, backup);
        assertRestores(current, backup, current);
    }

    /** Adds a member of the version that does not lead, when the log no longer has the first commands. */
    private Seat joinBySnapshot(Seat leader, Seat asked) throws Exception {
        for (int i = 0; i < 5; i++) {
            add(leader);
        }
        long covered = leader.number("snapshot");
        Await.until("the leader has cut its log", () -> leader.number("first index") >= covered - 1);
        Seat joiner = newSeat(other(leader.side));
        joiner.start(asked.address);
        seats.add(joiner);
        assertThat(joiner.number("sum")).isEqualTo(sum);
        assertThat(joiner.number("first index"))
                .as("the log begins behind a snapshot")
                .isGreaterThan(covered);
        return joiner;
    }

    /** Each member takes a command of its own and of the other version's client, and has all of them. */
    private void assertAllServe() throws Exception {
        for (Seat seat : seats) {
            add(seat);
            assertThat(other(seat.side).perform("add as client", seat.address)).isEqualTo(String.valueOf(++sum));
        }
        for (Seat seat : seats) {
            assertThat(seat.number("sum")).isEqualTo(sum);
        }
    }

    private void assertRestores(Side restorer, String backup, Side starter) throws Exception {
        Seat restored = newSeat(starter);
        restorer.perform("restore", "", backup, restored.directory.toString());
        restored.start("");
        assertThat(restored.number("add")).isEqualTo(sum + 1);
        restored.perform("stop");
    }

    private void add(Seat seat) throws Exception {
        assertThat(seat.number("add")).isEqualTo(++sum);
    }

    private void lead(Seat seat) throws Exception {
        Await.until("the member leads", () -> Boolean.parseBoolean(seat.perform("lead")));
    }

    private Seat newSeat(Side side) throws IOException {
        return new Seat(Ports.addresses(1).get(0), Files.createTempDirectory(folder, "member"), side);
    }

    private Side other(Side side) {
        return side.equals(released) ? current : released;
    }
}
