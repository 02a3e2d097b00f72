package dev.coracle.testkit.internal.cluster;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StorageException;
import dev.coracle.testkit.internal.world.Processes;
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
public final class Operator {
    private static final int MIN_VOTERS = 3;

    /** After this time, a requested membership change is assumed to have either happened or failed. */
    private static final Duration CHANGE_LIMIT = Duration.ofSeconds(10);

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final int firstHosts;
    private final List<HostRecord> hostRecords = new ArrayList<>();

    /** For each unconfirmed request to remove or demote a voter, the time at which it was made. */
    private final List<Duration> openReductions = new ArrayList<>();

    /** The operator's notes on the member of one host. */
    private static final class HostRecord {
        /** The addresses that this member was configured with when it last started as a joining member. */
        List<String> given = List.of();

        /**
         * Whether this member must join the cluster when it starts, instead of being an initial member. True if it was
         * added later, has left, or has lost its data.
         */
        private boolean joins;

        /** The id that this member had when it lost its disk, until the cluster has removed that id; otherwise 0. */
        private long lostId;

        /**
         * Whether this member, after losing its disk, asks to replace its old id when it joins again. If false, the old
         * id must be removed separately.
         */
        private boolean replaces;

        /**
         * The member's id if a fault has damaged its disk; otherwise 0. Reset to 0 when the member has refused to start
         * and the operator has replaced the disk.
         */
        private long damagedId;

        /** Whether {@link Operator#repair} leaves this host down, because a new cluster has replaced its cluster. */
        private boolean retired;
    }

    public Operator(Cluster<?, ?> cluster, int firstHosts) {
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
        Raft<?, ?, ?> raft = leader < 0 ? null : cluster.member(leader);
        return raft == null ? List.of() : raft.members();
    }

    /** Returns the leader's view of its own state, or null if there is no leader. */
    @Nullable
    public NodeView leader() {
        int leader = cluster.leader();
        RaftNode node = leader < 0 ? null : cluster.node(leader);
        return node == null ? null : node.view();
    }

    /** Returns the number of the host that has an address, or -1 if no host has it. */
    public int hostOf(String address) {
        for (int i = 0; i < processes.hosts(); i++) {
            if (processes.address(i).equals(address)) {
                return i;
            }
        }
        return -1;
    }

    /** Tells whether a member runs on a host and the leader lists it as part of the cluster. */
    public boolean isMember(int host) {
        Raft<?, ?, ?> raft = cluster.member(host);
        return raft != null && members().stream().anyMatch(member -> member.id() == raft.id());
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
        // A joint configuration does not count as caught up. It needs two majorities, so it may survive fewer failures
        // than the number of members suggests.
        if (leader == null || members.isEmpty() || leader.configuration().isJoint()) {
            return false;
        }
        for (Member member : members) {
            int host = hostOf(member.address());
            RaftNode node = host < 0 || cluster.member(host) == null ? null : cluster.node(host);
            if (node == null
                    || node.id() != member.id()
                    || node.view().applied() < leader.commit()
                    || !node.view().configuration().equals(leader.configuration())) {
                return false;
            }
        }
        return true;
    }

    /**
     * Tells whether the disk of a host's member is neither lost nor damaged. A member that has joined again under a new
     * id counts as intact.
     */
    public boolean hasIntactDisk(int host) {
        HostRecord hostRecord = hostRecords.get(host);
        return (hostRecord.lostId == 0 || hostRecord.lostId != cluster.id(host)) && hostRecord.damagedId == 0;
    }

    // ---- losses that the cluster can afford

    /**
     * Tells whether the cluster can afford that one member loses its data. That requires that every member has all
     * committed entries and the same configuration, and that all earlier losses were repaired.
     */
    public boolean canLoseADisk() {
        return canLoseVoters(0) && isCaughtUp();
    }

    /**
     * Tells whether it is safe to remove or demote {@code count} voters. It is not safe while a disk is lost or
     * damaged, or while an earlier removal or demotion may be in progress. In those cases, too few intact voters might
     * remain ever to form a majority again.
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
     * Tells whether a fault may ask the cluster to remove or demote a voter. Returns false if any member's disk is
     * damaged, because the cluster cannot see such damage while the member runs. Unreachable voters do not matter here:
     * the cluster itself refuses the request if too few voters answer.
     */
    public boolean mayAskForFewerVoters() {
        NodeView leader = leader();
        return leader != null
                && leader.configuration().voters().size() >= MIN_VOTERS
                && hostRecords.stream().allMatch(hostRecord -> hostRecord.damagedId == 0);
    }

    /**
     * Records a request that removes or demotes voters. It counts as in progress until {@code done} succeeds or a time
     * limit passes.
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
        // If the cluster began with a single member, that founder must now restart as a joining member. With its
        // original settings and an empty disk, it would create a second cluster. Fault.EMPTY_FOUNDER tests that
        // mistake.
        hostRecords.get(host).joins |= firstHosts == 1;
    }

    /**
     * Makes a member that lost its disk join under a new id at its next start. If {@code replaces} is true, its join
     * request also asks the cluster to remove its old id.
     */
    public void rejoinAtOnce(int host, boolean replaces) {
        hostRecords.get(host).joins = true;
        hostRecords.get(host).replaces = replaces;
    }

    /** Records the id of the member whose disk is about to be damaged. An id of 0 records that no damage was done. */
    public void setDamagedId(int host, long id) {
        hostRecords.get(host).damagedId = id;
    }

    /**
     * Records that the old cluster is given up, and that a new cluster starts on {@code host}. From now on,
     * {@link #repair} does not restart the other existing hosts.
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
            // The member refused to start on its damaged disk. Do as its error message advises: remove it from the
            // cluster, and let it join again with an empty directory.
            onDiskLost(host, hostRecord.damagedId);
            hostRecord.damagedId = 0;
            processes.host(host).replaceDisk();
            cluster.setDamaged(host, false);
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

    /**
     * Tells whether the initial member on host {@code first} may need extra addresses when it restarts. An initial
     * member is configured only with the addresses of the initial members, so it relies on later members to contact it.
     * Returns true if some running later member was never given this host's current address. The two cannot find each
     * other then without the operator's help.
     */
    private boolean isUnknownToAJoiner(int first) {
        return cluster.id(first) != 0
                && hasIntactDisk(first)
                && IntStream.range(firstHosts, hostRecords.size())
                        .anyMatch(joiner -> processes.isUp(joiner)
                                && !hostRecords.get(joiner).given.contains(processes.address(first)));
    }

    /**
     * Restarts each host that is down with a probability of one half, and asks to remove members that have lost their
     * disks.
     */
    public void restartSome(SplittableRandom random) {
        for (int host = 0; host < processes.hosts(); host++) {
            if (!processes.isUp(host) && random.nextBoolean()) {
                start(host);
            }
        }
        removeLost();
    }

    /**
     * Restarts all members that are down, removes those that have lost their disks, and asks the leader to end any
     * joint configuration.
     */
    public void repair() {
        removeLost();
        leaveJoint();
        List<Member> members = members();
        for (int host = 0; host < processes.hosts(); host++) {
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
     * Asks the leader to remove the members that have lost their disks. After its removal, such a member may join again
     * under a new id.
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
                cluster.onMember(cluster.leader(), "Raft.remove/1", raft -> raft.remove(id));
            }
        }
    }
}
