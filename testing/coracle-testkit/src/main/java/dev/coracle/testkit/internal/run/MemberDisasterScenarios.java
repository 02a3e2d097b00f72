package dev.coracle.testkit.internal.run;

import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * The disaster recovery scenarios for a cluster of standalone members, such as rebuilding the cluster from a backup or
 * from one surviving member. They are run at the end of a simulation.
 */
public final class MemberDisasterScenarios extends DisasterScenarioRunner {
    private final SingleGroupCluster<?, ?> cluster;

    public MemberDisasterScenarios(
            SingleGroupCluster<?, ?> cluster, SimulatedOperator operator, SplittableRandom random) {
        super(cluster, operator, random);
        this.cluster = cluster;
    }

    @Override
    void rebuildFromBackup(int host) throws IOException, StartException, StorageException {
        exerciseNewCluster(restoreBackup(host, StoreRevisions.LARGE, () -> {}));
    }

    @Override
    void rebuildFromSurvivor(int host) throws IOException, StartException, StorageException {
        exerciseNewCluster(recoverFromSurvivor(host, StoreRevisions.LARGE));
    }

    /**
     * Replaces the cluster under test by a new one-member cluster that starts from outdated data. The data comes from a
     * backup, or from the disk of a member that crashed and so missed the latest writes.
     *
     * @param meanwhile is called after the backup or the crash; it should let the old cluster commit more writes, which
     *     the new cluster will lack
     * @return the host of the new cluster's only member; that member has not finished starting yet
     */
    public int replaceByOlderState(StoreRevisions revisions, Runnable meanwhile) {
        List<Integer> members = members();
        int first = withIntactDisk(members.get(random.nextInt(members.size())), members);
        try {
            if (random.nextBoolean()) {
                first = restoreBackup(first, revisions, meanwhile);
            } else {
                processes.crash(first);
                meanwhile.run();
                first = recoverFromSurvivor(first, revisions);
            }
        } catch (IOException | StartException | StorageException e) {
            throw unusable(e);
        }
        cluster.machineChecker().forget();
        operator.retireAllBut(first);
        cluster.startFounder(first, List.of());
        return first;
    }

    /**
     * Takes a backup from the member on {@code host}, crashes all hosts, and restores the backup on a newly added host.
     * Returns the number that identifies the new host.
     */
    private int restoreBackup(int host, StoreRevisions revisions, Runnable meanwhile)
            throws IOException, StartException, StorageException {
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
                world -> FrameworkAccess.get()
                        .restoreMember(
                                new ByteArrayInputStream(backup.toByteArray()),
                                MemberFilePaths.DIRECTORY,
                                revisions,
                                null,
                                world));
        return first;
    }

    private int recoverFromSurvivor(int survivor, StoreRevisions revisions)
            throws IOException, StartException, StorageException {
        Raft<?, ?, ?> running = cluster.member(survivor);
        if (running != null && !cluster.skips().isEmpty()) {
            // Some commands in the log throw when applied, and the members are configured to skip them. Take a
            // snapshot, so that the new cluster does not replay those commands and need not be configured to skip them.
            running.snapshot().join();
        }
        loseAll(cluster.id(survivor));
        processes.note("host " + survivor + ": begins a new cluster as the only survivor");
        cluster.maintain(survivor, world -> {
            try (StoppedMember member = FrameworkAccess.get().openMember(MemberFilePaths.DIRECTORY, null, world)) {
                member.beginNewCluster(revisions);
            }
        });
        return survivor;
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
}
