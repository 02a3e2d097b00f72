package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.BackupTarget;
import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the backup schedule under faults. {@code -DbackupSeeds=N} sets the number of seeds. */
@Tag("slow")
class BackupScheduleSimulationTest {
    private static final Duration INTERVAL = Duration.ofSeconds(20);
    private static final Path DATA = Path.of("/data");

    private enum Kind {
        MEMBERS,
        HOSTS,
        PLACED_HOSTS
    }

    private final class Echo implements StateMachine<Long, Long> {
        private final String address;

        Echo(String address) {
            this.address = address;
        }

        @Override
        public Long apply(Long command) {
            if (address.equals(failingAddress)) {
                throw new IllegalStateException("this replica is broken");
            }
            return command;
        }

        @Override
        public PinnedState snapshot() {
            return out -> out.write(1);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private SimulationEnvironment world;
    private CheckedBackupStorage storage;
    private Kind kind;
    private String failingAddress = "";
    private ClusterClient client;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("backupSeeds", 3));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void theClusterStoresOneBackupPerIntervalAndDeletesOnlyItsOwn(long seed) {
        simulate(seed, Kind.values()[(int) (seed % 3)], () -> {
            startWithFullStorage();
            restartWithinAnInterval();
            stallTheStorage();
            injectFaults(new SplittableRandom(seed));
            wipeAndBootstrapAgain();
            rehearse();
        });
    }

    @Test
    void backupsResumeAfterACallThatNeverReturns() {
        simulate(1, Kind.MEMBERS, () -> {
            startAll();
            awaitBackup();
            storage.latency = Duration.ofDays(1);
            world.run(INTERVAL.multipliedBy(2));
            storage.latency = Duration.ZERO;
            world.run(Duration.ofHours(1));
            checkSchedule();
        });
    }

    @Test
    void backupsContinueWhileAReplicaOnTheLeaderIsStopped() {
        simulate(1, Kind.HOSTS, () -> {
            startAll();
            awaitBackup();
            failingAddress = world.address(leader());
            var unused = FrameworkAccess.get()
                    .open(
                            HostClient.builder().addresses(world.addresses()),
                            world.bootClient().world())
                    .client("echo/0", GroupType.of("echo", Echo::new, Codec.int64(), Codec.int64()))
                    .propose(1L);
            checkSchedule();
            assertThat(client.status().join().get(leader()).groups().stopped()).isEqualTo(1);
        });
    }

    private int leader() {
        return (int) client.status().join().get(0).leader() - 1;
    }

    private void simulate(long seed, Kind clusterKind, Runnable steps) {
        System.out.println("BackupScheduleSimulationTest: seed " + seed);
        kind = clusterKind;
        try (SimulationEnvironment environment = new SimulationEnvironment(seed)) {
            world = environment;
            storage = new CheckedBackupStorage(world);
            IntStream.range(0, 3).forEach(host -> world.host(world.addHost()).synchronizeCalendar());
            steps.run();
        }
    }

    private void startWithFullStorage() {
        storage.full = true;
        startAll();
        world.run(INTERVAL);
        assertThat(warnings()).singleElement().asString().contains("the bucket is full");
        assertThat(client.lastBackup().join()).isEmpty();
        storage.full = false;
        checkSchedule();
    }

    private void restartWithinAnInterval() {
        awaitBackup();
        int before = storage.stored;
        IntStream.range(0, 3).forEach(world::crash);
        startAll();
        world.run(INTERVAL.minusSeconds(3));
        assertThat(storage.stored).isEqualTo(before);
        world.run(Duration.ofSeconds(5));
        assertThat(storage.stored).isEqualTo(before + 1);
    }

    private void stallTheStorage() {
        Optional<Instant> before = client.lastBackup().join();
        storage.latency = INTERVAL.multipliedBy(2);
        world.run(INTERVAL.multipliedBy(2).plusSeconds(2));
        assertThat(warnings()).singleElement().asString().contains("no progress");
        assertThat(client.lastBackup().join()).isEqualTo(before);
    }

    private void injectFaults(SplittableRandom random) {
        for (int round = 0; round < 15; round++) {
            int host = random.nextInt(3);
            Duration time = Duration.ofMillis(random.nextInt(25_000));
            storage.latency = Duration.ofSeconds(random.nextInt(15));
            storage.full = random.nextInt(5) == 0;
            switch (random.nextInt(4)) {
                case 0 -> world.crash(host);
                case 1 -> world.isolate(host);
                case 2 -> world.pause(host, time);
                default -> world.host(host).setCalendar(random.nextLong(-100_000_000, 100_000_000));
            }
            world.run(time);
            world.mend();
            world.host(host).setCalendar(0);
            if (!world.isUp(host)) {
                start(host, null);
            }
        }
        storage.latency = Duration.ZERO;
        storage.full = false;
        checkSchedule();
    }

    /** The new cluster has the same member list, and therefore the same ID. */
    private void wipeAndBootstrapAgain() {
        wipe();
        startAll();
        checkSchedule();
    }

    private void rehearse() {
        wipe();
        int before = storage.stored;
        start(0, List.copyOf(storage.files.values()).get(storage.files.size() - 1));
        world.run(INTERVAL);
        client.snapshot(client.members().join().get(0)).join();
        world.crash(0);
        start(0, null);
        world.run(INTERVAL);
        assertThat(storage.stored).isEqualTo(before);
        assertThat(warnings()).singleElement().asString().contains("rehearsal");
        client.effects().releasePublishers().join();
        checkSchedule();
    }

    private void checkSchedule() {
        world.run(INTERVAL);
        awaitBackup();
        int before = storage.stored;
        world.run(INTERVAL.multipliedBy(3).plusSeconds(5));
        assertThat(storage.stored).isEqualTo(before + 3);
        assertThat(storage.files).hasSize(storage.foreign.size() + CheckedBackupStorage.KEEP);
        assertThat(client.lastBackup().join()).isPresent();
        assertThat(warnings()).isEmpty();
    }

    private void awaitBackup() {
        int before = storage.stored;
        assertThat(world.runUntil(() -> storage.stored > before, INTERVAL.multipliedBy(2)))
                .isTrue();
    }

    private List<String> warnings() {
        return client.status().join().stream()
                .map(MemberReport::warnings)
                .flatMap(List::stream)
                .filter(warning -> warning.contains("backup"))
                .toList();
    }

    private void wipe() {
        for (int host = 0; host < 3; host++) {
            world.kill(host);
            world.host(host).replaceDisk();
        }
        storage.foreign = Set.copyOf(storage.files.keySet());
        connect();
    }

    private void startAll() {
        IntStream.range(0, 3).forEach(host -> start(host, null));
        connect();
    }

    private void connect() {
        client = FrameworkAccess.get()
                .open(
                        ClusterClient.builder().addresses(world.addresses()),
                        world.bootClient().world());
    }

    private void start(int host, byte[] rehearsedBackup) {
        SimProcess process = world.boot(world.host(host));
        process.start(() -> {
            try {
                if (rehearsedBackup != null) {
                    restore(new ByteArrayInputStream(rehearsedBackup), process.world());
                }
                start(world.address(host), storage.targetOf(process), process.world());
            } catch (Exception e) {
                world.violated(Invariant.RECOVERY, "host " + host + " did not start", e);
            }
        });
    }

    private void start(String address, BackupTarget target, World process) throws Exception {
        List<Member> members = IntStream.range(0, 3)
                .mapToObj(host -> Member.voter(host + 1, world.address(host)))
                .toList();
        boolean isNew = !process.disk().exists(DATA.resolve("cluster"));
        if (kind == Kind.MEMBERS) {
            RaftBuilder<?, ?, ?> builder = Raft.builder(new Echo(address), Codec.int64(), Codec.int64());
            FrameworkAccess.get()
                    .start(
                            (isNew ? builder.members(members) : builder)
                                    .raftAddress(address)
                                    .dataDirectory(DATA)
                                    .segmentBytes(1 << 16)
                                    .backupEvery(INTERVAL)
                                    .backupKeep(CheckedBackupStorage.KEEP)
                                    .backupTarget(target),
                            process);
        } else {
            GroupType<Long, Long, Echo> type =
                    GroupType.of("echo", name -> new Echo(address), Codec.int64(), Codec.int64());
            RaftHostBuilder builder =
                    RaftHost.builder().shards("echo", kind == Kind.HOSTS ? type : type.replicas(3), 2);
            FrameworkAccess.get()
                    .start(
                            (isNew ? builder.members(members) : builder)
                                    .raftAddress(address)
                                    .dataDirectory(DATA)
                                    .segmentBytes(1 << 16)
                                    .backupEvery(INTERVAL)
                                    .backupKeep(CheckedBackupStorage.KEEP)
                                    .backupTarget(target),
                            process);
        }
    }

    private void restore(InputStream backup, World process) throws Exception {
        if (kind == Kind.MEMBERS) {
            FrameworkAccess.get().restoreMember(backup, DATA, StoreRevisions.LARGE, null, process);
            try (StoppedMember member = FrameworkAccess.get().openMember(DATA, null, process)) {
                member.beginRehearsal();
            }
        } else {
            FrameworkAccess.get()
                    .restoreHost(
                            DATA,
                            StoreRevisions.LARGE,
                            process,
                            StoppedHost.Source.host(backup).rehearsal());
        }
    }
}
