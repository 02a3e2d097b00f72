package dev.coracle.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.ValueStateMachine;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Hosts and a client of release a5da3a54, whose groups get a number of replicas in a rolling upgrade. */
@Tag("long")
@Timeout(240)
class ReleasedPlacementTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** What runs on the release. */
    public static final class Old {
        static final GroupType<Long, Long, ValueStateMachine<Long, Long, Long>> SUM = GroupType.of(
                "sum",
                group -> new ValueStateMachine<Long, Long, Long>(
                        0L, Codec.int64(), (sum, number) -> new ValueStateMachine.Next<>(sum + number, sum + number)),
                Codec.int64(),
                Codec.int64());

        static RaftHostBuilder builder(String directory, String address, GroupType<?, ?, ?> type) {
            return RaftHost.builder()
                    .dataDirectory(Path.of(directory))
                    .raftAddress(address)
                    .segmentBytes(1 << 20)
                    .tickInterval(Duration.ofMillis(40))
                    .shards("sums", type, 4);
        }

        /** With one address it is a client that prints what it gets. Otherwise a host, with its directory, its address and those of all. */
        public static void main(String[] arguments) throws Exception {
            if (arguments.length == 1) {
                try (HostClient client = HostClient.builder()
                        .addresses(arguments[0])
                        .requestTimeout(Duration.ofSeconds(60))
                        .open()) {
                    client.shards("sums", SUM)
                            .all()
                            .forEach(shard -> System.out.print(shard.propose(1L).join()));
                    client.backup(OutputStream.nullOutputStream());
                    System.out.print(" " + client.status().join().groups().size());
                }
                return;
            }
            RaftHost host = builder(arguments[0], arguments[1], SUM)
                    .founders(Arrays.copyOfRange(arguments, 2, arguments.length))
                    .start();
            try (host) {
                host.awaitLeaders(Duration.ofSeconds(60)).join();
                System.out.println("ready");
                System.in.transferTo(OutputStream.nullOutputStream());
            }
        }
    }

    @TempDir
    Path folder;

    private final List<Process> processes = new ArrayList<>();
    private final List<RaftHost> hosts = new ArrayList<>();
    private List<String> addresses;

    @AfterEach
    void end() {
        processes.forEach(Process::destroyForcibly);
        hosts.forEach(RaftHost::close);
    }

    private RaftHost startNew(int number) throws Exception {
        RaftHostBuilder builder =
                Old.builder(folder.resolve("host" + number).toString(), addresses.get(number), Old.SUM.replicas(3));
        hosts.add(builder.join(addresses.subList(0, 2).toArray(String[]::new)).start());
        return hosts.get(hosts.size() - 1);
    }

    private Process startOld(Path release) throws IOException {
        processes.add(Released.start(
                release, Old.class, folder.resolve("host0").toString(), addresses.get(0), addresses.get(0)));
        Process old = processes.get(processes.size() - 1);
        // Until its groups exist, it tells clients that there are none. A host that cannot start ends without a line.
        var unused = old.inputReader(StandardCharsets.UTF_8).readLine();
        return old;
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.examples.EffectsInProcessesTest#release")
    @NeedsReleases
    void nothingMovesBeforeTheLastHostIsUpgradedAndAnOldClientFollows(Path release) throws Exception {
        addresses = Ports.addresses(4);
        Process old = startOld(release);
        try (HostClient client = HostClient.builder()
                .addresses(addresses)
                .requestTimeout(PATIENCE)
                .open()) {
            client.shards("sums", Old.SUM)
                    .all()
                    .forEach(shard -> shard.propose(1L).join());
            RaftHost upgraded = startNew(1);
            startNew(2);
            startNew(3);
            old.getOutputStream().close();
            old.waitFor();
            Await.until(
                    "a new host leads",
                    () -> hosts.stream()
                            .anyMatch(host -> host.memberStatus().join().leader() == host.id()));
            assertThat(upgraded.placement().join().groups())
                    .allMatch(group -> group.replicas() == 0 && group.hosts().size() == 4);
            assertThat(Files.readString(folder.resolve("host1/cluster"))).doesNotContain("format=5");

            startNew(0);
            Await.until(
                    "even shares",
                    () -> upgraded.placement().join().hosts().stream().allMatch(host -> host.replicas() == 3));
            // Older clients must still read the catalogue after this.
            client.create("t", Old.SUM).join();
            client.delete("t").join();
        }
        Process oldClient = Released.start(release, Old.class, addresses.get(0));
        processes.add(oldClient);
        assertThat(new String(oldClient.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .isEqualTo("2222 3");

        hosts.get(3).close();
        assertThat(startOld(release).waitFor()).as("the way back is closed").isNotZero();
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.examples.EffectsInProcessesTest#release")
    @NeedsReleases
    void aBackupThroughANewHostHasTheGroupsThatOnlyOldOnesRun(Path release) throws Exception {
        addresses = Ports.addresses(2);
        startOld(release);
        try (HostClient client = HostClient.builder()
                .addresses(addresses.get(0))
                .requestTimeout(PATIENCE)
                .open()) {
            client.shards("sums", Old.SUM)
                    .all()
                    .forEach(shard -> shard.propose(7L).join());
        }
        hosts.add(RaftHost.builder()
                .dataDirectory(folder.resolve("host1"))
                .raftAddress(addresses.get(1))
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(40))
                .join(addresses.get(0))
                .start());
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (HostClient client = HostClient.builder()
                .addresses(addresses.get(1))
                .requestTimeout(PATIENCE)
                .open()) {
            client.backup(backup);
        }
        hosts.remove(0).close();

        Path directory = folder.resolve("restored");
        StoppedHost.restore(directory, StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray())));
        try (RaftHost restored =
                Old.builder(directory.toString(), addresses.get(1), Old.SUM).start()) {
            assertThat(restored.shards("sums", Old.SUM).all())
                    .hasSize(4)
                    .allMatch(shard -> shard.propose(1L).join() == 8);
        }
    }
}
