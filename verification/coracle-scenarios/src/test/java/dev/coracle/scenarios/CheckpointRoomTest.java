package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.world.SnapshotReceiverLimits;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A member with room for two copies of its state catches up, although the leader changes during its transfer. */
@Tag("slow")
class CheckpointRoomTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    static IntStream seeds() {
        return IntStream.rangeClosed(1, 8);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aMemberWithSpaceForTwoCopiesCatchesUpAndKeepsOneCheckpoint(int seed) {
        try (SimulatedCluster<String, String> cluster = newCluster(seed)) {
            DiskStateMachineFactory machines = start(cluster);
            int leader = cluster.leader();
            int successor = (leader + 1) % 3;
            int behind = (leader + 2) % 3;
            write(cluster, 20);
            cluster.member(behind).snapshot().join();
            // After compactions, the checkpoint may share no files with the state, and so be a second copy of it.
            write(cluster, 40);
            cluster.isolate(behind);
            write(cluster, 200);
            cluster.member(leader).snapshot().join();
            write(cluster, seed % 2);
            cluster.member(successor).snapshot().join();

            SnapshotReceiverLimits reception =
                    TestkitAccess.internals(cluster).processes().host(behind).reception();
            reception.limitRoom(Assertions::fail);
            reception.setDelays(new SplittableRandom(seed));
            reception.atNextBegin(() -> TestkitAccess.internals(cluster)
                    .onMember(
                            leader,
                            "Raft.transferLeadership/1",
                            raft -> raft.transferLeadership(
                                    TestkitAccess.internals(cluster).id(successor))));
            cluster.mend();

            until(cluster, () -> machines.counts().installed() > 0 && cluster.leader() == successor);
            SimDisk disk =
                    TestkitAccess.internals(cluster).processes().host(behind).disk();
            until(cluster, () -> disk.durableNames(MemberFilePaths.SNAPSHOTS).size() == 1);
        }
    }

    @Test
    void aCopyOfAStateThatHasShrunkIsReplacedToFreeSpace() {
        try (SimulatedCluster<String, String> cluster = newCluster(1)) {
            DiskStateMachineFactory machines = start(cluster);
            int leader = cluster.leader();
            int behind = (leader + 1) % 3;
            TestkitAccess.internals(cluster).processes().host(behind).disk().setHardLinks(false);
            cluster.member(leader).propose("put filler " + "x".repeat(60_000)).join();
            cluster.member(behind).snapshot().join();
            // Compactions remove the large value from the state, but not from the checkpoint.
            write(cluster, 400);
            cluster.isolate(behind);
            write(cluster, 200);
            cluster.member(leader).snapshot().join();

            TestkitAccess.internals(cluster)
                    .processes()
                    .host(behind)
                    .reception()
                    .limitRoom(Assertions::fail);
            cluster.mend();

            until(cluster, () -> machines.counts().installed() > 0);
        }
    }

    @Test
    void aJoinerWithAnEmptyLogDeletesTheCheckpointThatItReceived() throws Exception {
        try (SimulatedCluster<String, String> cluster = newCluster(1)) {
            int joiner = killJoinerWithCheckpoint(cluster);
            SimDisk disk =
                    TestkitAccess.internals(cluster).processes().host(joiner).disk();

            startAloneWithEmptyLog(disk);

            assertThat(disk.process().list(MemberFilePaths.SNAPSHOTS)).isEmpty();
            assertThat(disk.process().list(MemberFilePaths.CHECKPOINTS)).isEmpty();
        }
    }

    @Test
    void aJoinerWithAnEmptyLogKeepsACheckpointThatWasThereBeforeIt() throws Exception {
        try (SimulatedCluster<String, String> cluster = newCluster(1)) {
            int joiner = killJoinerWithCheckpoint(cluster);
            SimDisk disk =
                    TestkitAccess.internals(cluster).processes().host(joiner).disk();
            removeLog(disk);
            disk.remove(MemberFilePaths.DIRECTORY.resolve("cluster"));
            cluster.startJoining(joiner, List.of(0, 1, 2));
            until(cluster, () -> disk.durableNames(MemberFilePaths.DIRECTORY).contains("wal.synced"));
            cluster.isolate(joiner);
            cluster.run(Duration.ofSeconds(1));
            cluster.kill(joiner);

            startAloneWithEmptyLog(disk);

            assertThat(disk.process().list(MemberFilePaths.SNAPSHOTS)).hasSize(1);
            assertThat(disk.process().list(MemberFilePaths.CHECKPOINTS)).hasSize(1);
        }
    }

    @Test
    void aJoinerWithAnEmptyLogKeepsAnotherClustersCheckpointThatHasItsId() throws Exception {
        SimDisk disk;
        try (SimulatedCluster<String, String> former = newCluster(1)) {
            int joiner = killJoinerWithCheckpoint(former);
            disk = TestkitAccess.internals(former).processes().host(joiner).disk();
        }
        removeLog(disk);
        disk.remove(MemberFilePaths.DIRECTORY.resolve("cluster"));
        try (SimulatedCluster<String, String> cluster = newCluster(2)) {
            start(cluster);
            int joiner = cluster.addHost();
            TestkitAccess.internals(cluster).processes().host(joiner).replaceDisk(disk);
            cluster.startJoining(joiner, List.of(0, 1, 2));
            until(cluster, () -> disk.durableNames(MemberFilePaths.DIRECTORY).contains("wal.synced"));
            cluster.isolate(joiner);
            cluster.run(Duration.ofSeconds(1));
            cluster.kill(joiner);

            startAloneWithEmptyLog(disk);

            assertThat(disk.process().list(MemberFilePaths.SNAPSHOTS)).hasSize(1);
            assertThat(disk.process().list(MemberFilePaths.CHECKPOINTS)).hasSize(1);
        }
    }

    @Test
    void aMemberThatHasLostItsLogKeepsItsCheckpoint() throws Exception {
        try (SimulatedCluster<String, String> cluster = newCluster(1)) {
            int joiner = killJoinerWithCheckpoint(cluster);
            SimDisk disk =
                    TestkitAccess.internals(cluster).processes().host(joiner).disk();
            cluster.startJoining(joiner, List.of(0, 1, 2));
            until(cluster, () -> cluster.member(joiner) != null);
            cluster.kill(joiner);

            startAloneWithEmptyLog(disk);

            assertThat(disk.process().list(MemberFilePaths.SNAPSHOTS)).hasSize(1);
            assertThat(disk.process().list(MemberFilePaths.CHECKPOINTS)).hasSize(1);
        }
    }

    /** Starts a cluster and a joiner, which is killed before it records the leader's checkpoint. Returns its host. */
    private static int killJoinerWithCheckpoint(SimulatedCluster<String, String> cluster) {
        start(cluster);
        write(cluster, 20);
        cluster.member(cluster.leader()).snapshot().join();
        int joiner = cluster.addHost();
        var processes = TestkitAccess.internals(cluster).processes();
        processes.host(joiner).reception().killAtNextStored(() -> processes.kill(joiner));
        cluster.startJoining(joiner, List.of(0, 1, 2));
        until(cluster, () -> !cluster.isUp(joiner));
        assertThat(processes.host(joiner).disk().durableNames(MemberFilePaths.SNAPSHOTS))
                .hasSize(1);
        return joiner;
    }

    /** Uses a simulation of its own, because the first one would report that the node has forgotten its term. */
    private static void startAloneWithEmptyLog(SimDisk disk) throws StorageException {
        removeLog(disk);
        Disk files = disk.process();
        FileSnapshotStore snapshots = FileSnapshotStore.open(files, MemberFilePaths.SNAPSHOTS, 0);
        WalLogStore.open(files, MemberFilePaths.LOG, snapshots, WalOptions.DEFAULTS.withSegmentBytes(65_536))
                .close();
        try (SimulatedCluster<String, String> alone = newCluster(1)) {
            TestkitAccess.internals(alone)
                    .setDiskMachines(new DiskStateMachineFactory(
                            TestkitAccess.internals(alone).processes(), new SplittableRandom(1)));
            IntStream.range(0, 4).forEach(host -> alone.addHost());
            TestkitAccess.internals(alone).processes().host(3).replaceDisk(disk);
            alone.startJoining(3, List.of(0, 1, 2));
            alone.run(Duration.ofSeconds(1));
            assertThat(alone.startFailure(3)).isNull();
            alone.kill(3);
        }
    }

    private static void removeLog(SimDisk disk) {
        disk.remove(MemberFilePaths.LOG);
        disk.remove(MemberFilePaths.DIRECTORY.resolve("wal.synced"));
    }

    private static SimulatedCluster<String, String> newCluster(int seed) {
        return new SimulatedCluster<>(
                seed, RegisterStateMachine::new, Codec.utf8(), Codec.utf8(), builder -> builder.catchUpEntries(0));
    }

    private static DiskStateMachineFactory start(SimulatedCluster<String, String> cluster) {
        DiskStateMachineFactory machines =
                new DiskStateMachineFactory(TestkitAccess.internals(cluster).processes(), new SplittableRandom(1));
        assertThat(machines.comesFromHeap()).isFalse();
        TestkitAccess.internals(cluster).setDiskMachines(machines);
        IntStream.range(0, 3).forEach(host -> cluster.addHost());
        IntStream.range(0, 3).forEach(host -> cluster.startFirst(host, 3));
        until(cluster, () -> cluster.leader() >= 0);
        return machines;
    }

    private static void write(SimulatedCluster<String, String> cluster, int commands) {
        for (int i = 0; i < commands; i++) {
            cluster.member(cluster.leader())
                    .propose("put filler " + "x".repeat(200))
                    .join();
        }
    }

    private static void until(SimulatedCluster<?, ?> cluster, BooleanSupplier condition) {
        assertThat(cluster.runUntil(condition, PATIENCE)).as("%s", cluster).isTrue();
    }
}
