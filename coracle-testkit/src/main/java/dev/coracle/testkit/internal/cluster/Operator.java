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
 * members that have lost their disks so that they can join under new ids. Faults ask the operator how much more the
 * cluster can lose.
 */
public final class Operator {
    private static final int MIN_VOTERS = 3;

    /** After this time, a requested membership change is assumed to have either happened or failed. */
    private static final Duration CHANGE_LIMIT = Duration.ofSeconds(10);

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final int firstHosts;
    private final List<HostRecord> hostRecords = new ArrayList<>();

    /** The request times of the removals and demotions of voters that have not been confirmed yet. */
    private final List<Duration> openReductions = new ArrayList<>();

    /** The operator's notes on the member of one host. */
    private static final class HostRecord {
        /** The addresses that this member was given when it was last started as a joiner. */
        List<String> given = List.of();

        /** Whether this member is started as a joiner, because it was added later, has left, or has lost its data. */
        private boolean joins;

        /**
         * The id that this member had when it lost its disk, until that id is removed from the cluster; otherwise 0.
         */
        private long lostId;

        /** Whether the new member replaces the id that lost its disk, instead of waiting until that id is removed. */
        private boolean replaces;

        /** This member's id while its disk is damaged and it has not yet refused to start on that disk; otherwise 0. */
        private long damagedId;

        /** Whether this member's cluster was replaced by a new one, so that the member is not restarted. */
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
        // A joint configuration tolerates fewer failed voters than the list of members suggests.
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
     * Tells whether a host still has all the data that its member stored. A disk that was lost under an earlier id does
     * not count.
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
     * Tells whether the cluster can afford {@code count} fewer voters. It cannot while an earlier reduction may still
     * be in progress or a disk is lost or damaged, because one voter too few would cost the majority for good.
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
     * Tells whether a fault may request the removal or demotion of a voter. The cluster itself refuses if too few other
     * voters answer. It cannot detect a damaged disk of a running member, so no disk may be damaged.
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

    /** Records that a host was added, whose member is to start as a joiner. */
    public void onHostAdded() {
        HostRecord hostRecord = new HostRecord();
        hostRecord.joins = true;
        hostRecords.add(hostRecord);
    }

    /** Records that the member with this id has lost the disk of its host. */
    public void onDiskLost(int host, long id) {
        hostRecords.get(host).lostId = id;
        // A founder that is listed alone would start a second cluster on its empty disk. EMPTY_FOUNDER tests that case.
        hostRecords.get(host).joins |= firstHosts == 1;
    }

    /**
     * Makes a member that lost its disk start as a joiner. With {@code replaces}, it names the old id that it replaces.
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
     * Records that the cluster is replaced by a new one on this host, so that {@link #repair} restarts no other host.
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
            // The error advises removing the member, and letting it join again with an empty directory.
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
     * Tells whether an initial member has moved to an address that a running joiner was not given. An initial member's
     * own list names no joiners, so, as the guide says, one of the two must be told where the other listens.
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
     * Restarts all members that are down, removes those that have lost their disks, and leaves a joint configuration.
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
     * Asks the leader to remove the ids that have lost their disks. Once an id is gone, its host may join under a new
     * one.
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
