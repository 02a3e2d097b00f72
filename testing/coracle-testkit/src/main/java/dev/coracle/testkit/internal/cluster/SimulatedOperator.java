package dev.coracle.testkit.internal.cluster;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the person who runs a cluster. The operator restarts members as their error messages advise, and removes
 * members that have lost their disks so that they can join under new ids. Code that injects faults asks this class
 * whether the cluster can survive the loss of a disk or the removal of a voter.
 */
public final class SimulatedOperator {
    private static final int MIN_VOTERS = 3;

    /**
     * The time after which the operator assumes that a requested membership change has ended, even if no success was
     * reported.
     */
    private static final Duration CHANGE_LIMIT = Duration.ofSeconds(10);

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final int firstHosts;
    private final List<HostRecord> hostRecords = new ArrayList<>();

    /** The start times of the unconfirmed requests to remove or demote voters. */
    private final List<Duration> openReductions = new ArrayList<>();

    /** What the operator remembers about one host and the cluster member that runs there. */
    private static final class HostRecord {
        /**
         * The contact addresses that this member was given the last time it was started to join an existing cluster.
         */
        List<String> given = List.of();

        /**
         * Whether this member must be started with the settings for joining an existing cluster, rather than as one of
         * the cluster's initial members. True if the member was added later, has left the cluster, or has lost its
         * data.
         */
        private boolean joins;

        /**
         * If this host's member has lost its disk, the member's old id, which still has to be removed from the cluster.
         * 0 if no id awaits removal.
         */
        private long lostId;

        /**
         * Whether this member, when it rejoins after losing its disk, asks the cluster to remove its old id as part of
         * the join request. If false, the operator must remove the old id with a separate request.
         */
        private boolean replaces;

        /**
         * The member's id if a fault has damaged its disk; otherwise 0. Reset to 0 when the member has refused to start
         * and the operator has replaced the disk.
         */
        private long damagedId;

        /**
         * Whether this host belongs to a cluster that was given up and replaced by a new cluster.
         * {@link SimulatedOperator#repair} does not restart such a host.
         */
        private boolean retired;
    }

    public SimulatedOperator(SimulatedDeployment<?, ?> cluster, int firstHosts) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.firstHosts = firstHosts;
        for (int i = 0; i < firstHosts; i++) {
            hostRecords.add(new HostRecord());
        }
    }

    // ---- the state of the cluster

    /** Returns the members as the leader knows them, or an empty list if there is no leader. */
    public List<Member> members() {
        int leader = cluster.leader();
        return leader < 0 ? List.of() : cluster.members(leader);
    }

    /**
     * Returns the Raft status of the current leader, such as its term and commit index, or null if there is no leader.
     */
    @Nullable
    public NodeView leader() {
        int leader = cluster.leader();
        RaftNode node = leader < 0 ? null : cluster.node(leader);
        return node == null ? null : node.view();
    }

    /** Returns the index of the host whose address is {@code address}, or -1 if there is no such host. */
    public int hostOf(String address) {
        for (int i = 0; i < processes.hosts(); i++) {
            if (processes.address(i).equals(address)) {
                return i;
            }
        }
        return -1;
    }

    /** Tells whether {@code host} runs a member that is in the leader's list of cluster members. */
    public boolean isMember(int host) {
        long id = cluster.runningId(host);
        return members().stream().anyMatch(member -> member.id() == id);
    }

    /**
     * Tells whether every member runs and has applied all committed entries, and no member with a lost disk awaits
     * removal.
     */
    public boolean isHealthy() {
        return hostRecords.stream().allMatch(hostRecord -> hostRecord.lostId == 0) && isCaughtUp();
    }

    private boolean isCaughtUp() {
        NodeView leader = leader();
        List<Member> members = members();
        // Also return false during a joint configuration, so that callers do not take the cluster for healthy. A joint
        // configuration needs majorities of both the old and the new voters, so the cluster may survive fewer failures
        // than its number of members suggests.
        if (leader == null || members.isEmpty() || leader.configuration().isJoint()) {
            return false;
        }
        for (Member member : members) {
            int host = hostOf(member.address());
            RaftNode node = host < 0 || cluster.runningId(host) == 0 ? null : cluster.node(host);
            if (node == null
                    || node.id() != member.id()
                    || node.view().applied() < leader.commit()
                    || !node.view().configuration().equals(leader.configuration())) {
                return false;
            }
        }
        List<Integer> voters = voters();
        return cluster.hostedGroups().stream().allMatch(group -> group.isCaughtUpOn(voters));
    }

    /** Returns the hosts of the members that vote. */
    public List<Integer> voters() {
        return members().stream()
                .filter(member -> member.role() != Member.Role.LEARNER)
                .map(member -> hostOf(member.address()))
                .toList();
    }

    /**
     * Tells whether the member on {@code host} has an intact disk, that is, no fault has wiped or damaged the disk. A
     * member that lost its disk counts as intact again once it has rejoined the cluster under a new id.
     */
    public boolean hasIntactDisk(int host) {
        HostRecord hostRecord = hostRecords.get(host);
        return (hostRecord.lostId == 0 || hostRecord.lostId != cluster.id(host)) && hostRecord.damagedId == 0;
    }

    /** Returns the id of a member that has lost its disk and awaits its removal, or 0. */
    public long lostId() {
        return hostRecords.stream()
                .mapToLong(hostRecord -> hostRecord.lostId)
                .max()
                .orElse(0);
    }

    // ---- losses that the cluster can afford

    /**
     * Tells whether the cluster can survive the loss of one member's data. Every member must have all committed entries
     * and the same configuration, and all earlier losses must have been repaired.
     */
    public boolean canLoseADisk() {
        return canLoseVoters(0) && isCaughtUp();
    }

    /**
     * Tells whether it is safe to remove or demote {@code count} voters. At least three voters must remain. Also, no
     * disk may be lost or damaged, and no earlier removal or demotion may still be in progress. Otherwise the cluster
     * might be left with too few intact voters for a majority, and could never recover.
     */
    public boolean canLoseVoters(int count) {
        NodeView leader = leader();
        return leader != null
                && leader.configuration().votersOutgoing().isEmpty()
                && leader.configuration().voters().size() >= MIN_VOTERS + count
                && hostRecords.stream().allMatch(hostRecord -> hostRecord.lostId == 0 && hostRecord.damagedId == 0)
                && openReductions.stream()
                        .allMatch(since -> processes.time().minus(since).compareTo(CHANGE_LIMIT) > 0);
    }

    /**
     * Tells whether the simulation may safely ask the cluster to remove or demote a voter. The cluster itself refuses
     * the request if too few voters are reachable. But the cluster cannot see damaged disks, so this method checks for
     * them.
     */
    public boolean mayAskForFewerVoters() {
        NodeView leader = leader();
        return leader != null
                && leader.configuration().voters().size() >= MIN_VOTERS
                && hostRecords.stream().allMatch(hostRecord -> hostRecord.damagedId == 0);
    }

    /**
     * Records a request to remove or demote voters. The request counts as in progress until the future {@code done}
     * completes successfully, or until {@code CHANGE_LIMIT} has passed.
     */
    public void onVoterReduction(CompletableFuture<?> done) {
        Duration since = processes.time();
        openReductions.add(since);
        var unused = done.thenRun(() -> openReductions.remove(since));
    }

    // ---- records of faults

    /** Records that a host was added. Its member will join the existing cluster when it starts. */
    public void onHostAdded() {
        HostRecord hostRecord = new HostRecord();
        hostRecord.joins = true;
        hostRecords.add(hostRecord);
    }

    /** Records that member {@code id}, on the given host, has lost its disk. */
    public void onDiskLost(int host, long id) {
        hostRecords.get(host).lostId = id;
        // If the cluster was founded by a single member, restart the affected host with the settings for joining. A
        // founder that restarted with its original settings and an empty disk would create a second cluster.
        // (Fault.EMPTY_FOUNDER makes that mistake on purpose.)
        hostRecords.get(host).joins |= firstHosts == 1;
    }

    /**
     * Arranges that the member on {@code host}, which has lost its disk, joins the cluster under a new id at its next
     * start. If {@code replaces} is true, the join request also asks the cluster to remove the member's old id.
     */
    public void rejoinAtOnce(int host, boolean replaces) {
        hostRecords.get(host).joins = true;
        hostRecords.get(host).replaces = replaces;
    }

    /**
     * Records that a fault is about to damage the disk of member {@code id} on {@code host}. If the fault turns out to
     * do no damage, call this method again with the ID 0.
     */
    public void setDamagedId(int host, long id) {
        hostRecords.get(host).damagedId = id;
    }

    /**
     * Records that the current cluster is given up, and that a new cluster starts on {@code host}. From now on,
     * {@link #repair} does not restart any other host that exists at the time of this call.
     */
    public void retireAllBut(int host) {
        for (int other = 0; other < hostRecords.size(); other++) {
            hostRecords.get(other).retired = other != host;
        }
    }

    // ---- repairs

    /** Starts the member on a host. If its last start failed, this first follows the advice of the error message. */
    public void start(int host) {
        HostRecord hostRecord = hostRecords.get(host);
        if (cluster.startFailure(host) instanceof StartException failure) {
            if (failure.kind() == StartException.Kind.IDENTITY) {
                processes.host(host).replaceDisk();
            }
            if (failure.kind() == StartException.Kind.IDENTITY || failure.kind() == StartException.Kind.LEFT) {
                hostRecord.joins = true;
            }
        }
        if (hostRecord.damagedId != 0 && cluster.startFailure(host) instanceof StorageException) {
            // The member refused to start because its disk is damaged. Follow the advice in the error message: give the
            // member an empty disk, and mark its id for removal from the cluster, so that the member can join again.
            replaceDamagedDisk(host);
            return;
        }
        processes.host(host).disk().clearFault();
        hostRecord.joins |= isUnknownToAJoiner(host);
        if (hostRecord.joins) {
            List<Integer> others = new ArrayList<>();
            for (int i = 0; i < processes.hosts(); i++) {
                if (i != host) {
                    others.add(i);
                }
            }
            hostRecord.given = others.stream().map(processes::address).toList();
            cluster.startJoining(host, others, hostRecord.replaces ? hostRecord.lostId : 0);
        } else {
            cluster.startFirst(host, firstHosts);
        }
    }

    private void replaceDamagedDisk(int host) {
        onDiskLost(host, hostRecords.get(host).damagedId);
        hostRecords.get(host).damagedId = 0;
        processes.host(host).replaceDisk();
        cluster.setDamaged(host, false);
    }

    /**
     * Restarts the stopped replicas of a running host. If a replica cannot start because a fault has damaged its files,
     * kills the host and replaces its disk.
     */
    private void reviveReplicas(int host) {
        for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
            if (group.refusesDamage(host) && hostRecords.get(host).damagedId != 0) {
                processes.kill(host);
                replaceDamagedDisk(host);
            }
            group.revive(host);
        }
    }

    /**
     * Returns whether some running member joined with a contact list that lacks the current address of host
     * {@code first}. If so, {@code first} must restart with the addresses of all hosts, or the two might never find
     * each other.
     */
    private boolean isUnknownToAJoiner(int first) {
        return cluster.id(first) != 0
                && hasIntactDisk(first)
                && IntStream.range(firstHosts, hostRecords.size())
                        .anyMatch(joiner -> processes.isUp(joiner)
                                && !hostRecords.get(joiner).given.contains(processes.address(first)));
    }

    /**
     * Restarts each stopped host with a probability of one half. Also asks the leader to remove from the cluster every
     * member whose disk was lost.
     */
    public void restartSome(SplittableRandom random) {
        for (int host = 0; host < processes.hosts(); host++) {
            if (!processes.isUp(host) && random.nextBoolean()) {
                start(host);
            } else {
                reviveReplicas(host);
            }
        }
        removeLost();
    }

    /**
     * Works towards a healthy cluster. Asks the leader to remove every member whose disk was lost, and to end any joint
     * configuration. Then restarts the members that are down.
     */
    public void repair() {
        removeLost();
        leaveJoint();
        List<Member> members = members();
        for (int host = 0; host < processes.hosts(); host++) {
            reviveReplicas(host);
            long id = cluster.id(host);
            boolean wanted = members.isEmpty() || members.stream().anyMatch(member -> member.id() == id);
            if (wanted && !hostRecords.get(host).retired && !processes.isUp(host)) {
                start(host);
            }
        }
    }

    public void leaveJoint() {
        int leader = cluster.leader();
        if (leader >= 0) {
            cluster.onMember(leader, "Raft.leaveJoint/0", Raft::leaveJoint);
        }
    }

    /**
     * Asks the leader to remove from the cluster every member whose disk was lost. Once a member has been removed, its
     * host may join again under a new id.
     */
    private void removeLost() {
        for (HostRecord hostRecord : hostRecords) {
            long id = hostRecord.lostId;
            List<Member> members = members();
            if (id == 0 || members.isEmpty()) {
                continue;
            }
            if (members.stream().noneMatch(member -> member.id() == id)) {
                hostRecord.lostId = 0;
                hostRecord.replaces = false;
                hostRecord.joins = true;
            } else {
                var unused = cluster.remove(cluster.leader(), id);
            }
        }
    }
}
