package dev.coracle.testkit;

import dev.coracle.Raft;
import dev.coracle.sim.SimDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/** What a {@link Nemesis} does to {@link DiskMachines} alone. Each fault comes with a checkpoint or a transfer that meets it. */
final class CheckpointFaults {
    static final Set<Fault> ALL = EnumSet.range(Fault.FAILED_CHECKPOINT, Fault.NEW_LEADER_IN_TRANSFER);

    /** About as many operations on its disk as a member needs to take or to receive a checkpoint. */
    private static final int OPERATIONS = 50;

    private final SimulatedCluster<?, ?> cluster;
    private final DiskMachines machines;
    private final Operator operator;
    private final DiskFaults disks;
    private final Nemesis.Crowd crowd;
    private final FaultTimer timer;
    private final BooleanSupplier calm;

    CheckpointFaults(
            SimulatedCluster<?, ?> cluster,
            DiskMachines machines,
            Operator operator,
            Nemesis.Crowd crowd,
            FaultTimer timer,
            BooleanSupplier calm) {
        this.cluster = cluster;
        this.machines = machines;
        this.operator = operator;
        this.disks = new DiskFaults(cluster, operator);
        this.crowd = crowd;
        this.timer = timer;
        this.calm = calm;
    }

    /** Plans the rolling upgrade of a cluster that begins on the heap. */
    void begin(SplittableRandom chance) {
        within(8, chance, () -> {
            machines.setStartsOnHeap(false);
            for (int host = 0; host < cluster.hosts(); host++) {
                upgradeSoon(host, chance);
            }
        });
    }

    boolean strike(Fault fault, int host, SplittableRandom chance) {
        if (!cluster.isUp(host)) {
            return false;
        }
        Host machine = cluster.host(host);
        SimDisk disk = machine.disk();
        int operation = chance.nextInt(OPERATIONS);
        switch (fault) {
            case FAILED_CHECKPOINT -> {
                machine.failCheckpoints(1 + chance.nextInt(3));
                snapshot(host);
            }
            case POWER_IN_CHECKPOINT ->
                amidCheckpoint(host, chance, () -> atOperation(disk, operation, () -> machine.losePowerAt(0)));
            case POWER_AFTER_CHECKPOINT ->
                amidCheckpoint(host, chance, () -> within(1, chance, () -> cluster.crash(host)));
            case FULL_IN_CHECKPOINT ->
                amidCheckpoint(host, chance, () -> {
                    atOperation(disk, operation / 3, () -> disk.setCapacity(disk.usedBytes()));
                    within(4, chance, () -> {
                        disk.clearFault();
                        disk.setCapacity(Long.MAX_VALUE);
                    });
                });
            case ROTTEN_CHECKPOINT, LOST_CHECKPOINT_FILE -> {
                if (!disks.mayRot(host)) {
                    return false;
                }
                Runnable damage = () -> disks.damageCheckpoint(host, fault == Fault.LOST_CHECKPOINT_FILE, chance);
                if (host == cluster.leader()) {
                    leaveBehind((host + 1) % cluster.hosts(), chance, damage);
                } else {
                    damage.run();
                    within(3, chance, () -> cluster.kill(host));
                }
            }
            case UNREADABLE_CHECKPOINT -> {
                int leader = cluster.leader();
                leaveBehind((leader + 1) % cluster.hosts(), chance, () -> {
                    disks.failCheckpointReads(leader, chance);
                    within(15, chance, cluster.host(leader).disk()::clearFault);
                });
            }
            case NO_HARD_LINKS -> {
                cluster.kill(host);
                disk.setHardLinks(false);
                operator.start(host);
                within(10, chance, () -> disk.setHardLinks(true));
            }
            case BACK_TO_HEAP -> {
                if (!machines.comesFromHeap() || machines.runsOnHeap(host)) {
                    return false;
                }
                cluster.kill(host);
                machines.setStartsOnHeap(true);
                operator.start(host);
                machines.setStartsOnHeap(false);
                upgradeSoon(host, chance);
            }
            case NEW_LEADER_IN_TRANSFER -> {
                int receiver = host == cluster.leader() ? (host + 1) % cluster.hosts() : host;
                Reception reception = cluster.host(receiver).reception();
                reception.limitRoom(
                        text -> cluster.violated(Invariant.ROOM_SUFFICES, "host " + receiver + ": " + text));
                leaveBehind(receiver, chance, () -> {
                    reception.setSlowness(chance.split());
                    reception.atNextBegin(() -> after(Duration.ZERO, () -> changeLeader(receiver, chance)));
                    within(10, chance, reception::recover);
                });
            }
            default -> throw new IllegalArgumentException(fault + " is no fault of checkpoints");
        }
        return true;
    }

    /** Hands leadership to a third host, or ends the leader's process. The receiver's may end once it has stored a snapshot. */
    private void changeLeader(int receiver, SplittableRandom chance) {
        int leader = cluster.leader();
        int third = chance.nextInt(cluster.hosts());
        while (cluster.hosts() > 2 && (third == leader || third == receiver)) {
            third = (third + 1) % cluster.hosts();
        }
        if (leader < 0) {
            return;
        }
        long successor = cluster.id(third);
        if (successor == 0 || chance.nextInt(4) == 0) {
            cluster.kill(leader);
        } else {
            cluster.onMember(leader, "Raft.transferLeadership/1", raft -> raft.transferLeadership(successor));
        }
        if (chance.nextBoolean()) {
            cluster.host(receiver).reception().killAtNextStored(() -> cluster.kill(receiver));
        }
    }

    private void upgradeSoon(int host, SplittableRandom chance) {
        within(3, chance, () -> {
            if (machines.runsOnHeap(host)) {
                cluster.note("host " + host + ": moves to the disk");
                cluster.kill(host);
                operator.start(host);
            }
        });
    }

    /** Prepares a fault just before a host takes a checkpoint, or is sent one. */
    private void amidCheckpoint(int host, SplittableRandom chance, Runnable prepare) {
        if (host == cluster.leader() || chance.nextInt(3) == 0) {
            prepare.run();
            snapshot(host);
        } else {
            leaveBehind(host, chance, prepare);
        }
    }

    /** Cuts a host off while the leader goes on and takes a snapshot. */
    private void leaveBehind(int host, SplittableRandom chance, Runnable atReturn) {
        int leader = cluster.leader();
        if (leader < 0 || leader == host) {
            return;
        }
        cluster.isolate(host);
        crowd.ask(leader, 30, chance);
        Duration half = Duration.ofNanos(Nemesis.TIMEOUT_NANOS / 2);
        after(half, () -> snapshot(leader));
        after(half.multipliedBy(3), () -> {
            atReturn.run();
            cluster.mend();
        });
    }

    /** Acts so many operations after the next one on a checkpoint. */
    private static void atOperation(SimDisk disk, int operation, Runnable action) {
        int[] count = {0};
        disk.setFault((SimDisk.Operation kind, Path path) -> {
            if ((count[0] > 0 || path.startsWith(DiskMachines.CHECKPOINTS)) && count[0]++ == operation) {
                action.run();
            }
        });
    }

    private void snapshot(int host) {
        cluster.onMember(host, "Raft.snapshot/0", Raft::snapshot);
    }

    private void within(int electionTimeouts, SplittableRandom chance, Runnable action) {
        after(Duration.ofNanos(chance.nextLong(electionTimeouts * Nemesis.TIMEOUT_NANOS)), action);
    }

    private void after(Duration delay, Runnable action) {
        timer.after(delay, () -> {
            if (!calm.getAsBoolean()) {
                action.run();
            }
        });
    }
}
