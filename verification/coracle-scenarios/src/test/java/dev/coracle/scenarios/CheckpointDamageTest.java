package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.application.SimulatedLsmStorage;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests three members with their state on disk, when a follower needs the leader's checkpoint and that checkpoint is
 * faulty.
 */
@Tag("slow")
class CheckpointDamageTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final SimulatedCluster<String, String> cluster = new SimulatedCluster<>(
            1,
            RegisterStateMachine::new,
            Codec.utf8(),
            Codec.utf8(),
            builder -> builder.catchUpEntries(0).segmentBytes(8_192));
    private final DiskStateMachineFactory machines =
            new DiskStateMachineFactory(TestkitAccess.internals(cluster).processes(), new SplittableRandom(1));
    private int leader;
    private int behind;
    private int other;

    @BeforeEach
    void leaveAFollowerBehind() {
        machines.stopCompactions();
        TestkitAccess.internals(cluster).setDiskMachines(machines);
        for (int host = 0; host < 3; host++) {
            cluster.addHost();
        }
        for (int host = 0; host < 3; host++) {
            cluster.startFirst(host, 3);
        }
        until(() -> cluster.leader() >= 0);
        cluster.run(Duration.ofSeconds(2));
        leader = cluster.leader();
        behind = (leader + 1) % 3;
        other = (leader + 2) % 3;
        cluster.kill(behind);
        for (int i = 0; i < 50; i++) {
            cluster.member(leader).propose("put a " + "x".repeat(1_000)).join();
        }
        cluster.member(leader).propose("put a short").join();
        cluster.member(leader).snapshot().join();
        cluster.run(SimulatedCluster.TICK);
        assertThat(cluster.member(leader).status().firstIndex()).isGreaterThan(50);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void until(BooleanSupplier condition) {
        assertThat(cluster.runUntil(condition, PATIENCE)).as("%s", cluster).isTrue();
    }

    private void awaitCatchUp() {
        long commit = TestkitAccess.internals(cluster).node(leader).view().commit();
        cluster.startFirst(behind, 3);
        until(() -> TestkitAccess.internals(cluster).node(behind) != null
                && TestkitAccess.internals(cluster).node(behind).view().applied() >= commit);
    }

    private void failReads(Predicate<Path> which) {
        TestkitAccess.internals(cluster).processes().host(leader).disk().setFault((operation, path) -> {
            if (operation == SimDisk.Operation.READ
                    && path.startsWith(MemberFilePaths.CHECKPOINTS)
                    && which.test(path)) {
                throw new IOException("Input/output error");
            }
        });
    }

    private Path first(int host, Path directory) {
        return directory.resolve(TestkitAccess.internals(cluster)
                .processes()
                .host(host)
                .disk()
                .durableNames(directory)
                .get(0));
    }

    private void rotTable(int host) {
        Path table = first(host, first(host, MemberFilePaths.CHECKPOINTS).resolve(SimulatedLsmStorage.TABLES));
        assertThat(TestkitAccess.internals(cluster)
                        .processes()
                        .host(host)
                        .disk()
                        .rot(table, 10, 0))
                .isTrue();
        TestkitAccess.internals(cluster).setDamaged(host, true);
    }

    @Test
    void anUnreadableCopyIsReplacedEvenIfNothingCanBeCommitted() {
        Path manifest = first(leader, MemberFilePaths.CHECKPOINTS).resolve(SimulatedLsmStorage.MANIFEST);
        failReads(manifest::equals);
        cluster.kill(other);

        awaitCatchUp();
    }

    @Test
    void aLeaderWithAnUnreadableFileInUseHandsOverAndWarnsWhileThatLasts() {
        failReads(path -> path.toString().endsWith(".table"));

        awaitCatchUp();

        cluster.run(PATIENCE);
        assertThat(cluster.member(leader).status().warnings())
                .singleElement()
                .asString()
                .contains(".table failed", "Input/output error");
        TestkitAccess.internals(cluster).processes().host(leader).disk().clearFault();
        cluster.run(PATIENCE);
        assertThat(cluster.member(leader).status().warnings()).isEmpty();
    }

    @Test
    void aLeaderWithADamagedFileInUseStopsOnceTheFollowerHasCaughtUp() {
        rotTable(leader);

        awaitCatchUp();

        assertThat(cluster.isUp(leader)).isTrue();
        until(() -> !cluster.isUp(leader));
        cluster.member(other).propose("put a new").join();
    }

    @Test
    void theClusterSurvivesDamagedFilesOnTwoOfThreeMembers() {
        cluster.member(other).snapshot().join();
        cluster.run(SimulatedCluster.TICK);
        rotTable(leader);
        rotTable(other);
        cluster.startFirst(behind, 3);

        cluster.run(PATIENCE);

        assertThat(cluster.member(leader).status().warnings()).hasSize(1);
        assertThat(cluster.member(other).status().warnings()).hasSize(1);
        int stalls = 0;
        for (int i = 0; i < 100; i++) {
            Duration before = cluster.time();
            cluster.member(other).propose("put a new").join();
            stalls += cluster.time().minus(before).toNanos() > SimulationTimeouts.ELECTION_NANOS / 2 ? 1 : 0;
            cluster.run(Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS / 2));
        }
        assertThat(stalls).as("offers of leadership in 50 election timeouts").isLessThan(3);
    }

    @Test
    void failedTransfersOfAFileInUseCauseNoFurtherCheckpoints() {
        rotTable(leader);
        cluster.kill(other);
        long taken = machines.counts().taken();

        cluster.startFirst(behind, 3);
        cluster.run(PATIENCE);

        assertThat(cluster.member(leader).status().warnings()).hasSize(1);
        assertThat(machines.counts().taken()).isEqualTo(taken);
    }
}
