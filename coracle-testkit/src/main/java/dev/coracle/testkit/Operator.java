package dev.coracle.testkit;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StorageException;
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
final class Operator {
    private static final int LEAST_VOTERS = 3;

    /** When a change of members that was asked for has happened, or does not any more. */
    private static final Duration SETTLED = Duration.ofSeconds(10);

    private final SimulatedCluster<?, ?> cluster;
    private final int firstHosts;
    private final List<Place> places = new ArrayList<>();

    /** When changes were asked for by which voters become none, and of which nobody said that they are done. */
    private final List<Duration> openReductions = new ArrayList<>();

    /** What is to be known of the member on a host. */
    private static final class Place {
        /** The addresses of the other hosts that its last start by joining was given. */
        List<String> given = List.of();

        /** Whether it is to join, since it came later, left, or lost what it had. */
        private boolean joins;

        /** The id under which it lost its disk, until that is removed; 0 for none. */
        private long lostId;

        /** Whether it takes the place of the one that lost its disk, instead of waiting for its removal. */
        private boolean replaces;

        /** Its id if its disk has rotted, until it refuses that; 0 for none. */
        private long rottenId;

        /** Whether its cluster was replaced by another one, so that it is not started again. */
        private boolean retired;
    }

    Operator(SimulatedCluster<?, ?> cluster, int firstHosts) {
        this.cluster = cluster;
        this.firstHosts = firstHosts;
        for (int i = 0; i < firstHosts; i++) {
            places.add(new Place());
        }
    }

    // ---- who is a member

    /** The members as the leader knows them; empty if nobody leads. */
    List<Member> members() {
        int leader = cluster.leader();
        Raft<?, ?, ?> raft = leader < 0 ? null : cluster.member(leader);
        return raft == null ? List.of() : raft.members();
    }

    /** The leader's view of itself; null if nobody leads. */
    @Nullable
    NodeView leader() {
        int leader = cluster.leader();
        RaftNode node = leader < 0 ? null : cluster.node(leader);
        return node == null ? null : node.view();
    }

    /** The host that has an address; -1 if none does. */
    int hostOf(String address) {
        for (int i = 0; i < cluster.hosts(); i++) {
            if (cluster.address(i).equals(address)) {
                return i;
            }
        }
        return -1;
    }

    /** Tells whether a member of the cluster runs on a host. */
    boolean isMember(int host) {
        Raft<?, ?, ?> raft = cluster.member(host);
        return raft != null && members().stream().anyMatch(member -> member.id() == raft.id());
    }

    /** Tells whether every member runs and has applied what the leader has. */
    boolean isWhole() {
        return places.stream().allMatch(place -> place.lostId == 0) && isCaughtUp();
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
    boolean hasSoundDisk(int host) {
        Place place = places.get(host);
        return (place.lostId == 0 || place.lostId != cluster.id(host)) && place.rottenId == 0;
    }

    // ---- what may be taken

    /**
     * Tells whether all that is committed is on every member, all go by the same configuration, and nothing is lost that
     * was not replaced: then one member may lose what it has stored.
     */
    boolean maySpareADisk() {
        return maySpareVoters(0) && isCaughtUp();
    }

    /**
     * Tells whether so many voters may become none. What was asked for before may still be under way, and whoever lost
     * its disk votes no more: one too many would be the end of any cluster.
     */
    boolean maySpareVoters(int count) {
        NodeView leader = leader();
        return leader != null
                && leader.configuration().votersOutgoing().isEmpty()
                && leader.configuration().voters().size() >= LEAST_VOTERS + count
                && places.stream().allMatch(place -> place.lostId == 0 && place.rottenId == 0)
                && openReductions.stream()
                        .allMatch(since -> cluster.time().minus(since).compareTo(SETTLED) > 0);
    }

    /**
     * Tells whether somebody may ask for a voter less. The cluster refuses when too few of the others answer; but that a log
     * has rotted nobody can know who asks its member.
     */
    boolean mayAskForFewerVoters() {
        NodeView leader = leader();
        return leader != null
                && leader.configuration().voters().size() >= LEAST_VOTERS
                && places.stream().allMatch(place -> place.rottenId == 0);
    }

    /** A change was asked for by which voters become none; {@code done} ends with what came of it. */
    void reduces(CompletableFuture<?> done) {
        Duration since = cluster.time();
        openReductions.add(since);
        var unused = done.thenRun(() -> openReductions.remove(since));
    }

    // ---- what is wrong with whom

    /** A host is new, and its member is to join. */
    void added() {
        Place place = new Place();
        place.joins = true;
        places.add(place);
    }

    /** The disk of the member with an id was lost. */
    void lost(int host, long id) {
        places.get(host).lostId = id;
        // A founder that was listed alone would begin a second cluster, which is a fault of its own.
        places.get(host).joins |= firstHosts == 1;
    }

    /** A member that lost its disk joins at once, and may say whose place it takes. */
    void comesBackInPlace(int host, boolean replaces) {
        places.get(host).joins = true;
        places.get(host).replaces = replaces;
    }

    /** The disk of the member with an id is about to rot; 0 when it has not. */
    void rots(int host, long id) {
        places.get(host).rottenId = id;
    }

    /** The cluster is replaced by one that has only the member on this host. */
    void retireAllBut(int host) {
        for (int other = 0; other < places.size(); other++) {
            places.get(other).retired = other != host;
        }
    }

    // ---- what is done about it

    /** Starts a member again, as one would who reads what it said when it stopped. */
    void start(int host) {
        Place place = places.get(host);
        if (cluster.startFailure(host) instanceof StartException failure) {
            if (failure.kind() == StartException.Kind.IDENTITY) {
                cluster.host(host).replaceDisk();
            }
            if (failure.kind() == StartException.Kind.IDENTITY || failure.kind() == StartException.Kind.LEFT) {
                place.joins = true;
            }
        }
        if (place.rottenId != 0 && cluster.startFailure(host) instanceof StorageException) {
            // It says what to do: remove it, and let it join again with an empty directory.
            lost(host, place.rottenId);
            place.rottenId = 0;
            cluster.host(host).replaceDisk();
            cluster.setDamaged(host, false);
            return;
        }
        cluster.host(host).disk().clearFault();
        place.joins |= hasMovedOutOfSight(host);
        if (place.joins) {
            List<Integer> others = new ArrayList<>();
            for (int i = 0; i < cluster.hosts(); i++) {
                if (i != host) {
                    others.add(i);
                }
            }
            place.given = others.stream().map(cluster::address).toList();
            cluster.startJoining(host, others, place.replaces ? place.lostId : 0);
        } else {
            cluster.startFirst(host, firstHosts);
        }
    }

    /**
     * Tells whether a running joiner was not given the new address of a first member, whose own list names no joiners. As
     * the guide says, one of the two must then be told where the other listens.
     */
    private boolean hasMovedOutOfSight(int first) {
        return cluster.id(first) != 0
                && hasSoundDisk(first)
                && IntStream.range(firstHosts, places.size())
                        .anyMatch(joiner -> cluster.isUp(joiner)
                                && !places.get(joiner).given.contains(cluster.address(first)));
    }

    /** Starts some of those that are down, and goes on with replacing who lost its disk. */
    void bringBack(SplittableRandom random) {
        for (int host = 0; host < cluster.hosts(); host++) {
            if (!cluster.isUp(host) && random.nextBoolean()) {
                start(host);
            }
        }
        removeLost();
    }

    /** Starts all that are down and belong to the cluster, and ends what was left half done. */
    void repair() {
        removeLost();
        leaveJoint();
        List<Member> members = members();
        for (int host = 0; host < cluster.hosts(); host++) {
            long id = cluster.id(host);
            boolean wanted = members.isEmpty() || members.stream().anyMatch(member -> member.id() == id);
            if (wanted && !places.get(host).retired && !cluster.isUp(host)) {
                start(host);
            }
        }
    }

    void leaveJoint() {
        int leader = cluster.leader();
        if (leader >= 0) {
            cluster.onMember(leader, "Raft.leaveJoint/0", Raft::leaveJoint);
        }
    }

    /** What lost its disk is a member no more: its id is removed before it comes back as another one. */
    private void removeLost() {
        for (Place place : places) {
            long id = place.lostId;
            List<Member> members = members();
            if (id == 0 || members.isEmpty()) {
                continue;
            }
            if (members.stream().noneMatch(member -> member.id() == id)) {
                place.lostId = 0;
                place.replaces = false;
                place.joins = true;
            } else {
                cluster.onMember(cluster.leader(), "Raft.remove/1", raft -> raft.remove(id));
            }
        }
    }
}
