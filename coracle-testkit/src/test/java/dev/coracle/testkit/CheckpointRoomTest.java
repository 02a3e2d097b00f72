package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.application.DiskMachines;
import dev.coracle.testkit.internal.application.RegisterMachine;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.world.SnapshotReception;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A member with room for two copies of its state catches up, although the leader changes during its transfer. */
class CheckpointRoomTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    static IntStream seeds() {
        return IntStream.rangeClosed(1, 8);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aMemberWithRoomForTwoCopiesCatchesUpAndKeepsOneCheckpoint(int seed) {
        try (SimulatedCluster<String, String> cluster = newCluster(seed)) {
            DiskMachines machines = start(cluster);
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

            SnapshotReception reception =
                    cluster.internals().processes().host(behind).reception();
            reception.limitRoom(Assertions::fail);
            reception.setDelays(new SplittableRandom(seed));
            reception.atNextBegin(() -> cluster.internals()
                    .onMember(
                            leader,
                            "Raft.transferLeadership/1",
                            raft -> raft.transferLeadership(cluster.internals().id(successor))));
            cluster.mend();

            until(cluster, () -> machines.counts().installed() > 0 && cluster.leader() == successor);
            SimDisk disk = cluster.internals().processes().host(behind).disk();
            until(cluster, () -> disk.durableNames(MemberFiles.SNAPSHOTS).size() == 1);
        }
    }

    @Test
    void aCopyOfAStateThatHasShrunkIsReplacedToMakeRoom() {
        try (SimulatedCluster<String, String> cluster = newCluster(1)) {
            DiskMachines machines = start(cluster);
            int leader = cluster.leader();
            int behind = (leader + 1) % 3;
            cluster.internals().processes().host(behind).disk().setHardLinks(false);
            cluster.member(leader).propose("put filler " + "x".repeat(60_000)).join();
            cluster.member(behind).snapshot().join();
            // Compactions remove the large value from the state, but not from the checkpoint.
            write(cluster, 400);
            cluster.isolate(behind);
            write(cluster, 200);
            cluster.member(leader).snapshot().join();

            cluster.internals().processes().host(behind).reception().limitRoom(Assertions::fail);
            cluster.mend();

            until(cluster, () -> machines.counts().installed() > 0);
        }
    }

    private static SimulatedCluster<String, String> newCluster(int seed) {
        return new SimulatedCluster<>(
                seed, RegisterMachine::new, Codec.utf8(), Codec.utf8(), builder -> builder.catchUpEntries(0));
    }

    private static DiskMachines start(SimulatedCluster<String, String> cluster) {
        DiskMachines machines = new DiskMachines(cluster.internals().processes(), new SplittableRandom(1));
        assertThat(machines.comesFromHeap()).isFalse();
        cluster.internals().setDiskMachines(machines);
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
