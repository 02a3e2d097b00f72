package dev.coracle.testkit.internal.run;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.StoppedMember;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.world.Processes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
final class FinalScenarios {
    /**
     * A waiting time that is long enough for all members to connect to each other. On connecting, each member records
     * the identity of the other's data directory, which later lets it detect a copy of that directory.
     */
    private static final Duration SETTLING_TIME = Duration.ofSeconds(3);

    private static final Duration STEP = Duration.ofMillis(200);

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final Operator operator;
    private final SplittableRandom random;

    FinalScenarios(Cluster<?, ?> cluster, Operator operator, SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.random = random;
    }

    void run() {
        Duration end = processes.time().plus(Timing.RECOVERY_LIMIT);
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
                case 3 -> exerciseNewCluster(restoreBackup(chosen, () -> {}));
                case 4 -> leaveWhileOthersAreDown(chosen);
                default -> exerciseNewCluster(recoverFromSurvivor(sound));
            }
        } catch (IOException | StartException | StorageException e) {
            throw unusable(e);
        }
    }

    /**
     * Replaces the cluster under test by a new one-member cluster that starts from outdated data. The data comes from a
     * backup, or from the disk of a member that crashed and so missed the latest writes.
     *
     * @param meanwhile is called after the backup or the crash; it should let the old cluster commit more writes, which
     *     the new cluster will lack
     * @return the host of the new cluster's only member; that member has not finished starting yet
     */
    int replaceByOlderState(Runnable meanwhile) {
        List<Integer> members = members();
        int first = withIntactDisk(members.get(random.nextInt(members.size())), members);
        try {
            if (random.nextBoolean()) {
                first = restoreBackup(first, meanwhile);
            } else {
                processes.crash(first);
                meanwhile.run();
                first = recoverFromSurvivor(first);
            }
        } catch (IOException | StartException | StorageException e) {
            throw unusable(e);
        }
        cluster.machineChecker().forget();
        operator.retireAllBut(first);
        cluster.startFounder(first, List.of());
        return first;
    }

    private List<Integer> members() {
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
    private int withIntactDisk(int chosen, List<Integer> members) {
        return operator.hasIntactDisk(chosen)
                ? chosen
                : members.stream().filter(operator::hasIntactDisk).findFirst().orElseThrow();
    }

    private static Violation unusable(Exception cause) {
        return new Violation(Invariant.RECOVERY, "a directory cannot be used: " + cause, cause);
    }

    private void until(Invariant invariant, BooleanSupplier condition, String otherwise) {
        if (!processes.runUntil(condition, Timing.RECOVERY_LIMIT)) {
            throw new Violation(invariant, otherwise + ": " + cluster, null);
        }
    }

    /**
     * Lets the simulated operator repair the cluster until the cluster is healthy. Throws a violation if the repair
     * takes too long.
     */
    private void recover() {
        Duration end = processes.time().plus(Timing.RECOVERY_LIMIT);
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

        processes.host(host).replaceDisk(original);
        recover();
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
     * Takes a backup from the member on {@code host}, crashes all hosts, and restores the backup on a newly added host.
     * Returns the number that identifies the new host.
     */
    private int restoreBackup(int host, Runnable meanwhile) throws IOException, StartException, StorageException {
        Raft<?, ?, ?> member = Objects.requireNonNull(cluster.member(host));
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        member.backup(backup);
        meanwhile.run();
        int first = processes.addHost();
        operator.onHostAdded();
        loseAll(cluster.id(host));
        processes.note("host " + first + ": a backup is restored");
        cluster.maintain(
                first,
                world -> StoppedMember.restore(
                        new ByteArrayInputStream(backup.toByteArray()), MemberFiles.DIRECTORY, null, world));
        return first;
    }

    private int recoverFromSurvivor(int survivor) throws IOException, StartException, StorageException {
        Raft<?, ?, ?> running = cluster.member(survivor);
        if (running != null && !cluster.skips().isEmpty()) {
            // Some commands in the log throw when applied, and the members are configured to skip them. Take a
            // snapshot, so that the new cluster does not replay those commands and need not be configured to skip them.
            running.snapshot().join();
        }
        loseAll(cluster.id(survivor));
        processes.note("host " + survivor + ": begins a new cluster as the only survivor");
        cluster.maintain(survivor, world -> {
            try (StoppedMember member = StoppedMember.open(MemberFiles.DIRECTORY, null, world)) {
                member.beginNewCluster();
            }
        });
        return survivor;
    }

    /**
     * Cuts the power of all hosts, in preparation for building a new cluster from the data of one member.
     * {@code copied} is the id of that member. Its data may be outdated, so this method also turns off the Raft safety
     * checks that a member with outdated data would fail.
     */
    private void loseAll(long copied) {
        cluster.raftChecker().onCopy(copied);
        for (int host = 0; host < processes.hosts(); host++) {
            processes.crash(host);
        }
    }

    /**
     * Checks that a rebuilt one-member cluster survives membership changes. Starts the cluster's only member on host
     * {@code first}. A second member then crashes while joining, and a third member joins and leaves. After each of
     * these two events, the member on {@code first} must be able to lead.
     */
    private void exerciseNewCluster(int first) {
        BooleanSupplier leads = () -> cluster.leader() == first;
        cluster.startFounder(first, List.of());
        until(Invariant.RECOVERY, leads, "the new cluster has no leader");

        int vanishing = join(first);
        until(Invariant.RECOVERY, () -> operator.members().size() > 1, "nobody can join the new cluster");
        processes.crash(vanishing);
        processes.run(SETTLING_TIME);
        until(Invariant.RECOVERY, leads, "a joiner that gave up is missed");

        int second = join(first);
        until(
                Invariant.RECOVERY,
                () -> voters().size() > 1 && cluster.member(second) != null,
                "nobody comes to vote in the new cluster");
        cluster.onMember(second, "Raft.leave/0", Raft::leave);
        until(Invariant.RECOVERY, () -> cluster.stopReason(second) != null, "a member cannot leave");
        processes.crash(first);
        cluster.startFounder(first, List.of());
        until(Invariant.RECOVERY, leads, "a member that left is missed");
    }

    private int join(int first) {
        int joiner = processes.addHost();
        operator.onHostAdded();
        cluster.startJoining(joiner, List.of(first), 0);
        return joiner;
    }

    private List<Member> voters() {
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
        cluster.onMember(leaving, "Raft.leave/0", Raft::leave);
        processes.run(SETTLING_TIME);
        until(Invariant.RECOVERY, () -> cluster.leader() >= 0, "a member left that was needed");
        recover();
    }
}
