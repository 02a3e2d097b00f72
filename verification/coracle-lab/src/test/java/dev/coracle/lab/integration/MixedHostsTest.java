package dev.coracle.lab.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Hosts of a release and of this version share a cluster. Each version grows it and so leads the catalogue, leads all groups,
 * sends snapshots to the other, serves the other's clients, continues on its directories, and restores its backups.
 */
@Tag("long")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MixedHostsTest {
    /** A host, and the version that runs it at the moment. */
    private final class Seat {
        final String address = Ports.addresses(1).get(0);
        final String directory = Files.createTempDirectory(folder, "host").toString();
        Side side;

        Seat(Side side) throws IOException {
            this.side = side;
        }

        void start(String join) throws Exception {
            side.perform("start", address, directory, join);
        }

        void restartOn(Side next) throws Exception {
            perform("stop");
            side = next;
            start("");
        }

        String perform(String verb) throws Exception {
            return side.perform(verb, address);
        }
    }

    @TempDir
    Path folder;

    private final List<Seat> seats = new ArrayList<>();
    private final HostParticipant current = new HostParticipant();
    private Process process;
    private Side released;
    private long sum;

    @AfterEach
    void end() throws InterruptedException {
        process.destroyForcibly().waitFor();
        current.close();
    }

    @ParameterizedTest
    @Tag("every-commit")
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void aMixedClusterWorksWhicheverVersionGrowsIt(Path version) throws Exception {
        process = Released.start(version, HostParticipant.class);
        released = Side.in(process);
        assertThat(released.perform("origin", "")).contains("/" + version.getFileName() + "/");

        runClusterGrownBy(released);
        runClusterGrownBy(current);
    }

    private void runClusterGrownBy(Side grower) throws Exception {
        sum = 0;
        Seat first = new Seat(released);
        first.start("");
        if (grower.equals(current)) {
            // A cluster that this version founded would not admit the release.
            first.restartOn(current);
        }
        seats.add(first);
        for (int i = 0; i < 5; i++) {
            add(first);
        }
        first.perform("snapshot");
        Await.until("the logs are cut", () -> first.perform("has cut its logs").equals("true"));
        Seat second = join(other(grower), first);
        join(other(grower), second);

        assertAllServeUnder(first);
        assertAllServeUnder(second);
        assertThat(first.perform("verify")).isEqualTo("[]");
        assertRestoresABackupOf(first);
        assertAdministersAll(first);

        // The founder's directory goes to the other version and comes back, with snapshots and entries of each.
        for (int i = 0; i < 2; i++) {
            first.perform("snapshot");
            add(first);
            first.restartOn(other(first.side));
            awaitVoters();
            add(first);
        }
        assertThat(second.perform("verify")).isEqualTo("[]");

        seats.remove(2).perform("leave");
        awaitVoters();
        add(second);
        if (grower.equals(current)) {
            second.restartOn(current);
            Side.requireLevel11(first.address);
            awaitVoters();
            assertAllServeUnder(first);
            released.perform(
                    "backup as client", first.address, folder.resolve("backup").toString());
        }
        while (!seats.isEmpty()) {
            seats.remove(0).perform("stop");
        }
    }

    /** This version's operator needs nothing new of the hosts, except to restart a replica. */
    private void assertAdministersAll(Seat seat) throws Exception {
        try (HostClient client = HostClient.builder()
                .addresses(seat.address)
                .requestTimeout(Duration.ofSeconds(30))
                .open()) {
            String group = client.status().join().groups().get(0).name();
            for (Member host : client.members().join()) {
                Await.until(
                        "a host may stop",
                        () -> client.canStop(host.id()).join().allowsNewVolume());
                assertThat(client.snapshot(group, host.id()).join()).isPositive();
            }
            assertThat(client.verify(group, Duration.ofMinutes(1)).join().digests())
                    .hasSize(3);
        }
    }

    private Seat join(Side side, Seat asked) throws Exception {
        Seat joiner = new Seat(side);
        joiner.start(asked.address);
        seats.add(joiner);
        awaitVoters();
        return joiner;
    }

    /** The clients of both versions see every host vote in every group. */
    private void awaitVoters() throws Exception {
        for (Side side : List.of(released, current)) {
            Await.until(
                    "all hosts vote",
                    () -> side.perform("voters as client", seats.get(0).address)
                            .equals("[RUNNING " + seats.size() + "]"));
        }
    }

    /** Hosts spread their leaders after a change, so this is repeated until one has led all groups throughout. */
    private void assertAllServeUnder(Seat leader) throws Exception {
        Await.until("one host has led all groups", () -> {
            leader.perform("lead");
            String terms = leader.perform("terms");
            boolean led = leader.perform("leads").equals("true");
            for (Seat seat : seats) {
                add(seat);
                assertThat(other(seat.side).perform("add as client", seat.address))
                        .isEqualTo("[" + ++sum + "]");
            }
            return led && leader.perform("terms").equals(terms);
        });
    }

    /** The other version takes the backup, this seat's version restores it, and the other one starts on the result. */
    private void assertRestoresABackupOf(Seat seat) throws Exception {
        String backup = folder.resolve("backup").toString();
        Seat restored = new Seat(other(seat.side));
        restored.side.perform("backup as client", seat.address, backup);
        seat.side.perform("restore", "", backup, restored.directory);
        restored.start("");
        assertThat(restored.perform("add")).isEqualTo("[" + (sum + 1) + "]");
        restored.perform("stop");
    }

    private void add(Seat seat) throws Exception {
        assertThat(seat.perform("add")).isEqualTo("[" + ++sum + "]");
    }

    private Side other(Side side) {
        return side.equals(released) ? current : released;
    }
}
