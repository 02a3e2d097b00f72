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
 * Whoever looks after a cluster: starts members again that are down, as what they said asks for, removes those that lost
 * their disks and lets them join as others. Knows therefore how much may be taken from the cluster.
 */
public final class Operator {
    private static final int MIN_VOTERS = 3;

    /** When a change of members that was asked for has happened, or does not any more. */
    private static final Duration CHANGE_LIMIT = Duration.ofSeconds(10);

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final int firstHosts;
    private final List<HostRecord> hostRecords = new ArrayList<>();

    /** When changes were asked for by which voters become none, and of which nobody said that they are done. */
    private final List<Duration> openReductions = new ArrayList<>();

    /** What is to be known of the member on a host. */
    private static final class HostRecord {
        /** The addresses of the other hosts that its last start by joining was given. */
        List<String> given = List.of();

        /** Whether it is to join, since it came later, left, or lost what it had. */
        private boolean joins;

        /** The id under which it lost its disk, until that is removed; 0 for none. */
        private long lostId;

        /** Whether it takes the place of the one that lost its disk, instead of waiting for its removal. */
        private boolean replaces;

        /** Its id if its disk has recordDamage, until it refuses that; 0 for none. */
        private long damagedId;

        /** Whether its cluster was replaced by another one, so that it is not started again. */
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

    // ---- who is a member

    /** The members as the leader knows them; empty if nobody leads. */
    public List<Member> members() {
        int leader = cluster.leader();
        Raft<?, ?, ?> raft = leader < 0 ? null : cluster.member(leader);
        return raft == null ? List.of() : raft.members();
    }

    /** The leader's view of itself; null if nobody leads. */
    @Nullable
    public NodeView leader() {
        int leader = cluster.leader();
        RaftNode node = leader < 0 ? null : cluster.node(leader);
        return node == null ? null : node.view();
    }

    /** The host that has an address; -1 if none does. */
    public int hostOf(String address) {
        for (int i = 0; i < processes.hosts(); i++) {
            if (processes.address(i).equals(address)) {
                return i;
            }
        }
        return -1;
    }

    /** Tells whether a member of the cluster runs on a host. */
    public boolean isMember(int host) {
        Raft<?, ?, ?> raft = cluster.member(host);
        return raft != null && members().stream().anyMatch(member -> member.id() == raft.id());
    }

    /** Tells whether every member runs and has applied what the leader has. */
    public boolean isHealthy() {
        return hostRecords.stream().allMatch(hostRecord -> hostRecord.lostId == 0) && isCaughtUp();
    }

    private boolean isCaughtUp() {
        NodeView leader = leader();
        List<Member> members = members();
        // A joint configuration bears fewer voters that are down than its members make believe.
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

    /** Tells whether a host still has all that its member stored. A loss does not concern the member that has joined since. */
    public boolean hasIntactDisk(int host) {
        HostRecord hostRecord = hostRecords.get(host);
        return (hostRecord.lostId == 0 || hostRecord.lostId != cluster.id(host)) && hostRecord.damagedId == 0;
    }

    // ---- what may be taken

    /**
     * Tells whether all that is committed is on every member, all go by the same configuration, and nothing is lost that
     * was not replaced: then one member may lose what it has stored.
     */
    public boolean canLoseADisk() {
        return canLoseVoters(0) && isCaughtUp();
    }

    /**
     * Tells whether so many voters may become none. What was asked for before may still be under way, and whoever lost
     * its disk votes no more: one too many would be the end of any cluster.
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
     * Tells whether somebody may ask for a voter less. The cluster refuses when too few of the others answer; but that a log
     * has recordDamage nobody can know who asks its member.
     */
    public boolean mayAskForFewerVoters() {
        NodeView leader = leader();
        return leader != null
                && leader.configuration().voters().size() >= MIN_VOTERS
                && hostRecords.stream().allMatch(hostRecord -> hostRecord.damagedId == 0);
    }

    /** A change was asked for by which voters become none; {@code done} ends with what came of it. */
    public void onVoterReduction(CompletableFuture<?> done) {
        Duration since = processes.time();
        openReductions.add(since);
        var unused = done.thenRun(() -> openReductions.remove(since));
    }

    // ---- what is wrong with whom

    /** A host is new, and its member is to join. */
    public void onHostAdded() {
        HostRecord hostRecord = new HostRecord();
        hostRecord.joins = true;
        hostRecords.add(hostRecord);
    }

    /** The disk of the member with an id was lost. */
    public void onDiskLost(int host, long id) {
        hostRecords.get(host).lostId = id;
        // A founder that was listed alone would begin a second cluster, which is a fault of its own.
        hostRecords.get(host).joins |= firstHosts == 1;
    }

    /** A member that lost its disk joins at once, and may say whose place it takes. */
    public void rejoinAtOnce(int host, boolean replaces) {
        hostRecords.get(host).joins = true;
        hostRecords.get(host).replaces = replaces;
    }

    /** The disk of the member with an id is about to rot; 0 when it has not. */
    public void setDamagedId(int host, long id) {
        hostRecords.get(host).damagedId = id;
    }

    /** The cluster is replaced by one that has only the member on this host. */
    public void retireAllBut(int host) {
        for (int other = 0; other < hostRecords.size(); other++) {
            hostRecords.get(other).retired = other != host;
        }
    }

    // ---- what is done about it

    /** Starts a member again, as one would who reads what it said when it stopped. */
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
            // It says what to do: remove it, and let it join again with an empty directory.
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
     * Tells whether a running joiner was not given the new address of a first member, whose own list names no joiners. As
     * the guide says, one of the two must then be told where the other listens.
     */
    private boolean isUnknownToAJoiner(int first) {
        return cluster.id(first) != 0
                && hasIntactDisk(first)
                && IntStream.range(firstHosts, hostRecords.size())
                        .anyMatch(joiner -> processes.isUp(joiner)
                                && !hostRecords.get(joiner).given.contains(processes.address(first)));
    }

    /** Starts some of those that are down, and goes on with replacing who lost its disk. */
    public void restartSome(SplittableRandom random) {
        for (int host = 0; host < processes.hosts(); host++) {
            if (!processes.isUp(host) && random.nextBoolean()) {
                start(host);
            }
        }
        removeLost();
    }

    /** Starts all that are down and belong to the cluster, and ends what was left half done. */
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

    /** What lost its disk is a member no more: its id is removed before it comes back as another one. */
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
