package dev.coracle.testkit.internal.nemesis;

import dev.coracle.Raft;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import dev.coracle.testkit.internal.world.SnapshotReceiverLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Injects faults that disturb checkpoints, which are the snapshots of on-disk state machines. Where a fault needs a
 * checkpoint in progress, this class also makes a member take or receive one.
 */
public final class CheckpointFaults {
    public static final Set<Fault> ALL = EnumSet.range(Fault.FAILED_CHECKPOINT, Fault.NEW_LEADER_IN_TRANSFER);

    /** Roughly the number of disk operations that a member needs to take or receive a checkpoint. */
    private static final int OPERATIONS = 50;

    private final RaftGroupTracker<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final DiskStateMachineFactory machines;
    private final SimulatedOperator operator;
    private final DataLossFaults dataLoss;
    private final ExtraRequestSender extraClients;
    private final FaultScheduler timer;

    CheckpointFaults(
            RaftGroupTracker<?, ?> cluster,
            DiskStateMachineFactory machines,
            SimulatedOperator operator,
            DataLossFaults dataLoss,
            ExtraRequestSender extraClients,
            FaultScheduler timer) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.machines = machines;
        this.operator = operator;
        this.dataLoss = dataLoss;
        this.extraClients = extraClients;
        this.timer = timer;
    }

    /**
     * Schedules a rolling upgrade: each member that runs an in-memory state machine is restarted with an on-disk one.
     */
    void begin(SplittableRandom random) {
        within(8, random, () -> {
            machines.setStartsOnHeap(false);
            for (int host = 0; host < processes.hosts(); host++) {
                upgradeSoon(host, random);
            }
        });
    }

    boolean inject(Fault fault, int host, SplittableRandom random) {
        if (!processes.isUp(host)) {
            return false;
        }
        SimulatedMachine machine = processes.host(host);
        SimDisk disk = machine.disk();
        int operation = random.nextInt(OPERATIONS);
        switch (fault) {
            case FAILED_CHECKPOINT -> {
                machine.failCheckpoints(1 + random.nextInt(3));
                snapshot(host);
            }
            case POWER_IN_CHECKPOINT ->
                amidCheckpoint(host, random, () -> atOperation(host, operation, () -> machine.losePowerAt(0)));
            case POWER_AFTER_CHECKPOINT ->
                amidCheckpoint(host, random, () -> within(1, random, () -> processes.crash(host)));
            case FULL_IN_CHECKPOINT ->
                amidCheckpoint(host, random, () -> {
                    atOperation(host, operation / 3, () -> disk.setCapacity(disk.usedBytes()));
                    within(4, random, () -> {
                        disk.clearFault();
                        disk.setCapacity(Long.MAX_VALUE);
                    });
                });
            case ROTTEN_CHECKPOINT, LOST_CHECKPOINT_FILE -> {
                if (!dataLoss.reserveForDamage(host)) {
                    return false;
                }
                Runnable damage =
                        () -> dataLoss.damageCheckpoint(cluster, host, fault == Fault.LOST_CHECKPOINT_FILE, random);
                if (host == cluster.leader()) {
                    leaveBehind((host + 1) % processes.hosts(), random, damage);
                } else {
                    damage.run();
                    within(3, random, () -> processes.kill(host));
                }
            }
            case UNREADABLE_CHECKPOINT -> {
                int leader = cluster.leader();
                leaveBehind((leader + 1) % processes.hosts(), random, () -> {
                    dataLoss.failCheckpointReads(cluster, leader, random);
                    within(15, random, processes.host(leader).disk()::clearFault);
                });
            }
            case NO_HARD_LINKS -> {
                processes.kill(host);
                disk.setHardLinks(false);
                operator.start(host);
                within(10, random, () -> disk.setHardLinks(true));
            }
            case BACK_TO_HEAP -> {
                if (!machines.comesFromHeap() || machines.runsOnHeap(host)) {
                    return false;
                }
                processes.kill(host);
                machines.setStartsOnHeap(true);
                operator.start(host);
                machines.setStartsOnHeap(false);
                upgradeSoon(host, random);
            }
            case NEW_LEADER_IN_TRANSFER -> {
                int receiver = host == cluster.leader() ? (host + 1) % processes.hosts() : host;
                SnapshotReceiverLimits reception = processes.host(receiver).reception();
                reception.aimAt(cluster.groupId(), () -> cluster.directory(receiver));
                reception.limitRoom(
                        text -> processes.violated(Invariant.ROOM_SUFFICES, "host " + receiver + ": " + text));
                leaveBehind(receiver, random, () -> {
                    reception.setDelays(random.split());
                    reception.atNextBegin(() -> timer.unlessEnded(Duration.ZERO, () -> changeLeader(receiver, random)));
                    within(10, random, reception::recover);
                });
            }
            default -> throw new IllegalArgumentException(fault + " is no fault of checkpoints");
        }
        return true;
    }

    /**
     * Forces a change of leader while the host {@code receiver} is receiving a snapshot. Either kills the leader, or
     * transfers leadership to a host that is neither the leader nor the receiver. Half of the time, this method also
     * arranges to kill the receiver as soon as the receiver has stored its next snapshot.
     */
    private void changeLeader(int receiver, SplittableRandom random) {
        int leader = cluster.leader();
        int third = random.nextInt(processes.hosts());
        while (processes.hosts() > 2 && (third == leader || third == receiver)) {
            third = (third + 1) % processes.hosts();
        }
        if (leader < 0) {
            return;
        }
        long successor = cluster.id(third);
        if (successor == 0 || random.nextInt(4) == 0) {
            processes.kill(leader);
        } else {
            cluster.onMember(leader, "Raft.transferLeadership/1", raft -> raft.transferLeadership(successor));
        }
        if (random.nextBoolean()) {
            processes.host(receiver).reception().killAtNextStored(() -> processes.kill(receiver));
        }
    }

    private void upgradeSoon(int host, SplittableRandom random) {
        within(3, random, () -> {
            if (machines.runsOnHeap(host)) {
                processes.note("host " + host + ": moves to the disk");
                processes.kill(host);
                operator.start(host);
            }
        });
    }

    /**
     * Makes the member on {@code host} take a checkpoint, or receive one from the leader, so that a fault can disturb
     * the checkpoint. {@code prepare} sets up that fault, and runs just before the checkpoint is taken or received.
     */
    private void amidCheckpoint(int host, SplittableRandom random, Runnable prepare) {
        if (host == cluster.leader() || random.nextInt(3) == 0) {
            prepare.run();
            snapshot(host);
        } else {
            leaveBehind(host, random, prepare);
        }
    }

    /**
     * Makes {@code host} fall so far behind that it needs a snapshot from the leader. The host is cut off from the
     * network while the leader commits entries and takes a snapshot. {@code atReturn} runs just before the host is
     * reconnected.
     */
    private void leaveBehind(int host, SplittableRandom random, Runnable atReturn) {
        int leader = cluster.leader();
        if (leader < 0 || leader == host) {
            return;
        }
        processes.isolate(host);
        extraClients.ask(leader, 30, random);
        Duration half = Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS / 2);
        timer.unlessEnded(half, () -> snapshot(leader));
        timer.unlessEnded(half.multipliedBy(3), () -> {
            atReturn.run();
            processes.mend();
        });
    }

    /**
     * Schedules {@code action} to run while the member on {@code host} writes or reads a checkpoint. The action runs
     * before disk operation number {@code operation}, where the next access to a checkpoint file is number 0.
     */
    private void atOperation(int host, int operation, Runnable action) {
        Path checkpoints = MemberFilePaths.checkpoints(cluster.directory(host));
        int[] count = {0};
        processes.host(host).disk().setFault((SimDisk.Operation kind, Path path) -> {
            if ((count[0] > 0 || path.startsWith(checkpoints)) && count[0]++ == operation) {
                action.run();
            }
        });
    }

    private void snapshot(int host) {
        cluster.onMember(host, "Raft.snapshot/0", Raft::snapshot);
    }

    private void within(int electionTimeouts, SplittableRandom random, Runnable action) {
        timer.unlessEnded(
                Duration.ofNanos(random.nextLong(electionTimeouts * SimulationTimeouts.ELECTION_NANOS)), action);
    }
}
