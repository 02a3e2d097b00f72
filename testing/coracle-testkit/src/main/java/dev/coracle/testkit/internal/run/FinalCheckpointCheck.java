package dev.coracle.testkit.internal.run;

import dev.coracle.Raft;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Checks, after all faults have ended, that the leader can take a checkpoint (a snapshot of an on-disk state machine)
 * and that no member keeps more than one checkpoint. Before these checks, this class restarts each member that still
 * has an in-memory state machine or whose files may have undetected damage.
 */
final class FinalCheckpointCheck {
    private final RaftGroupTracker<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final DiskStateMachineFactory machines;
    private final CommonSimulationSteps steps;

    FinalCheckpointCheck(
            RaftGroupTracker<?, ?> cluster, DiskStateMachineFactory machines, CommonSimulationSteps steps) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.machines = machines;
        this.steps = steps;
    }

    void run() {
        // Wait a minute longer than the usual recovery limit. If a client abandons a backup, the member keeps the
        // checkpoint for that backup for one more minute.
        long untilNanos = processes
                .time()
                .plus(SimulationTimeouts.RECOVERY_LIMIT)
                .plusMinutes(1)
                .toNanos();
        machines.setStartsOnHeap(false);
        for (int host = 0; host < processes.hosts(); host++) {
            if (machines.runsOnHeap(host) || !steps.operator().hasIntactDisk(host)) {
                processes.kill(host);
            }
        }
        steps.recover(untilNanos);
        while (!machines.holdsCheckpoint(cluster.leader())) {
            CommonSimulationSteps.require(
                    Invariant.RECOVERY, processes.time().toNanos() < untilNanos, "the leader takes no checkpoint");
            cluster.onMember(cluster.leader(), "Raft.snapshot/0", Raft::snapshot);
            processes.run(CommonSimulationSteps.STEP);
            steps.recover(untilNanos);
        }
        for (int host = 0; host < processes.hosts(); host++) {
            while (steps.operator().isMember(host)
                    && cluster.member(host) != null
                    && list(host, MemberFilePaths.checkpoints(cluster.directory(host)))
                                    .size()
                            > 1) {
                boolean secondSnapshot = list(host, MemberFilePaths.snapshots(cluster.directory(host))).stream()
                                .filter(DiskStateMachineFactory::isSnapshot)
                                .count()
                        > 1;
                CommonSimulationSteps.require(
                        secondSnapshot ? Invariant.ROOM_SUFFICES : Invariant.ONE_CHECKPOINT_KEPT,
                        processes.time().toNanos() < untilNanos,
                        "host " + host + " keeps " + list(host, MemberFilePaths.checkpoints(cluster.directory(host))));
                processes.run(CommonSimulationSteps.STEP);
            }
        }
        steps.recover(untilNanos);
    }

    private List<String> list(int host, Path directory) {
        var disk = processes.process(host).world().disk();
        try {
            return disk.exists(directory) ? disk.list(directory) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
