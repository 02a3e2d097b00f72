package dev.coracle.testkit.internal.run;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Ends a run with one drastic scenario, after the cluster has recovered from the faults. The scenario is one of these:
 *
 * <ul>
 * <li>A member restarts on an older copy of its data directory.
 * <li>A second process starts on a copy of a member's data directory.
 * <li>The cluster is rebuilt from a backup, or from one surviving member.
 * <li>A member leaves while other members are down.
 * </ul>
 *
 * <p>Afterwards, the workload's final queries check that no acknowledged command was lost.
 */
abstract class DisasterScenarioRunner {
    /**
     * A time that is long enough for all members to connect to each other. A member can detect a copy of a peer's data
     * directory only after the original has connected to it.
     */
    static final Duration SETTLING_TIME = Duration.ofSeconds(3);

    private static final Duration STEP = Duration.ofMillis(200);

    private final SimulatedDeployment<?, ?> cluster;
    final SimulationEnvironment processes;
    final SimulatedOperator operator;
    final SplittableRandom random;

    DisasterScenarioRunner(SimulatedDeployment<?, ?> cluster, SimulatedOperator operator, SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.random = random;
    }

    void run() {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        long starts;
        do {
            if (processes.time().compareTo(end) >= 0) {
                throw new Violation(Invariant.RECOVERY, "members end and start again and again: " + cluster, null);
            }
            starts = cluster.starts();
            processes.run(SETTLING_TIME);
            recover();
        } while (cluster.starts() != starts);
        List<Integer> members = members();
        int chosen = members.get(random.nextInt(members.size()));
        int action = random.nextInt(6);
        if (members.size() == 1) {
            // Avoid cases 0 to 2 of the switch below, which check that a member on a copied data directory is refused.
            // Only another member can detect such a copy, and this cluster has just one member.
            action = 3 + action % 3;
        }
        int sound = withIntactDisk(chosen, members);
        try {
            switch (action) {
                case 0 -> putBackOlderCopy(sound);
                case 1 -> startClone(sound, processes.host(sound).disk().copy());
                case 2 -> startClone(sound, copyOfStopped(sound));
                case 3 -> rebuildFromBackup(chosen);
                case 4 -> leaveWhileOthersAreDown(chosen);
                default -> rebuildFromSurvivor(sound);
            }
        } catch (IOException | StartException | StorageException e) {
            throw unusable(e);
        }
    }

    /** Takes a backup on a host, and replaces the cluster with a new one restored from that backup. */
    abstract void rebuildFromBackup(int host) throws IOException, StartException, StorageException;

    /** Replaces the cluster with a new one built from one host's data directory. */
    abstract void rebuildFromSurvivor(int host) throws IOException, StartException, StorageException;

    List<Integer> members() {
        List<Integer> members = new ArrayList<>();
        for (int host = 0; host < processes.hosts(); host++) {
            if (operator.isMember(host)) {
                members.add(host);
            }
        }
        return members;
    }

    /**
     * Returns {@code chosen} if that host's disk is undamaged, and otherwise a host from {@code members} whose disk is
     * undamaged. A member refuses to start on a damaged disk, which would hide the behavior that a scenario tests.
     */
    int withIntactDisk(int chosen, List<Integer> members) {
        return operator.hasIntactDisk(chosen)
                ? chosen
                : members.stream().filter(operator::hasIntactDisk).findFirst().orElseThrow();
    }

    static Violation unusable(Exception cause) {
        return new Violation(Invariant.RECOVERY, "a directory cannot be used: " + cause, cause);
    }

    void until(Invariant invariant, BooleanSupplier condition, String otherwise) {
        if (!processes.runUntil(condition, SimulationTimeouts.RECOVERY_LIMIT)) {
            throw new Violation(invariant, otherwise + ": " + cluster, null);
        }
    }

    /**
     * Lets the simulated operator repair the cluster until the cluster is healthy. Throws a violation if the repair
     * takes too long.
     */
    void recover() {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        do {
            if (processes.time().compareTo(end) >= 0) {
                throw new Violation(Invariant.RECOVERY, "the cluster is not whole again: " + cluster, null);
            }
            operator.repair();
        } while (!processes.runUntil(operator::isHealthy, STEP));
    }

    /** Closes a member, copies its disk, and restarts the member. Returns the copy. */
    private SimDisk copyOfStopped(int host) {
        cluster.close(host);
        until(Invariant.RECOVERY, () -> !processes.isUp(host), "a member does not end");
        SimDisk copy = processes.host(host).disk().copy();
        recover();
        processes.run(SETTLING_TIME);
        return copy;
    }

    private void putBackOlderCopy(int host) {
        long id = cluster.id(host);
        SimDisk older = copyOfStopped(host);
        processes.crash(host);
        SimDisk original = processes.host(host).disk();
        processes.note("host " + host + ": an older copy is put back");
        cluster.putCopy(host, older, id);
        operator.start(host);
        requireRefused(host);

        putBack(host, original);
        recover();
    }

    /** Gives a host its original disk back, after the host has refused to run on a copy. */
    void putBack(int host, SimDisk original) {
        processes.host(host).replaceDisk(original);
    }

    private void startClone(int host, SimDisk copy) {
        int clone = processes.addHost();
        operator.onHostAdded();
        processes.note("host " + clone + ": a clone of host " + host + " starts");
        cluster.putCopy(clone, copy, cluster.id(host));
        cluster.startJoining(clone, List.of(host), 0);
        requireRefused(clone);
        until(Invariant.RECOVERY, operator::isHealthy, "a clone has harmed the cluster");
    }

    private void requireRefused(int host) {
        until(Invariant.COPIES_REFUSED, () -> !processes.isUp(host), "host " + host + " runs on a copy");
        StopReason reason = cluster.stopReason(host);
        @Nullable Throwable cause = reason == null ? cluster.startFailure(host) : reason.cause();
        if (!(cause instanceof StartException) && !(cause instanceof Check.LostEntriesException)) {
            throw new Violation(Invariant.COPIES_REFUSED, "host " + host + " ended on a copy by " + reason, cause);
        }
    }

    /**
     * Cuts the power of all hosts, in preparation for building a new cluster from the data of one member.
     * {@code copied} is the id of that member. Its data may be outdated, so this method also turns off the Raft safety
     * checks that a member with outdated data would fail.
     */
    void loseAll(long copied) {
        cluster.raftChecker().onCopy(copied);
        for (int host = 0; host < processes.hosts(); host++) {
            processes.crash(host);
        }
    }

    List<Member> voters() {
        return operator.members().stream()
                .filter(member -> member.role() != Member.Role.LEARNER)
                .toList();
    }

    /**
     * Checks that a member does not leave while the cluster needs it for a majority. Crashes as many other voters as
     * the cluster tolerates, and then asks the member on host {@code leaving} to leave. The cluster must still have a
     * leader afterwards.
     */
    private void leaveWhileOthersAreDown(int leaving) {
        List<Member> voters = voters();
        int down = 0;
        for (Member voter : voters) {
            int host = operator.hostOf(voter.address());
            if (host != leaving && down < (voters.size() - 1) / 2) {
                processes.crash(host);
                down++;
            }
        }
        processes.note("host " + leaving + ": leaves while " + down + " others are down");
        var unused = cluster.leave(leaving);
        processes.run(SETTLING_TIME);
        until(Invariant.RECOVERY, () -> cluster.leader() >= 0, "a member left that was needed");
        recover();
    }
}
