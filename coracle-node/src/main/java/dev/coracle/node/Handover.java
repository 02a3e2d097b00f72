package dev.coracle.node;

import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import dev.coracle.raft.SoftState;
import dev.coracle.raft.Status;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How a leader ceases to lead: because it is asked to hand over or to step down, or because it cannot serve. The loop's. */
final class Handover {
    private static final Logger LOGGER = LoggerFactory.getLogger(RaftNode.class);

    /** Election timeouts between two rounds of offers that nobody has taken. */
    private static final int PAUSE_TIMEOUTS = 2;

    /** How many times as long that pause gets, by doubling, for a leader that still serves: each offer holds up proposals. */
    private static final int MAX_PAUSE_FACTOR = 32;

    private final long id;
    private final long pauseTicks;
    private final Ticks ticks;
    private final RawNode raw;
    private final Standing standing;
    private final OutstandingWrites writes;
    private final OpenRequests open;

    /** The request under way, the only one; null if there is none, or none that {@link #check} has not ended yet. */
    private Request.@Nullable Transfer transfer;

    /** The request to step down that the core has followed, until the node's view shows that; null if there is none. */
    private Request.@Nullable StepDown stepDown;

    /** Whether leadership was handed on already because the disk hangs. */
    private boolean handedOn;

    /** The voters that were offered leadership in this round, and when the next offer may be made. */
    private final Set<Long> offered = new TreeSet<>();

    private long nextOfferTick;
    private boolean offering;

    /** By how much a leader that serves prolongs the current pause. */
    private long extraPauseTicks;

    /** Whether the current fault was logged. */
    private boolean logged;

    Handover(
            NodeConfig config,
            RawNode raw,
            Standing standing,
            Ticks ticks,
            OutstandingWrites writes,
            OpenRequests open) {
        this.id = config.id;
        this.pauseTicks = (long) PAUSE_TIMEOUTS * config.electionTicks;
        this.ticks = ticks;
        this.raw = raw;
        this.standing = standing;
        this.writes = writes;
        this.open = open;
    }

    /** Begins what a leader is asked. */
    void transfer(Request.Transfer request) {
        if (request.target == id) {
            request.done(id);
            open.forget(request);
            return;
        }
        if (transfer != null && transfer.isOpen()) {
            open.fail(
                    request,
                    Failure.of(Failure.Kind.TRANSFERRING, "leadership is being handed to another node already"));
            return;
        }
        raw.transferLeader(request.target);
        transfer = request;
        check();
    }

    /** Ends what succeeded, and a transfer that the core has given up. */
    void check() {
        Request.StepDown followed = stepDown;
        if (followed != null && !standing.leads()) {
            stepDown = null;
            followed.done(standing.term());
            open.forget(followed);
        }
        Request.Transfer pending = transfer;
        if (pending == null) {
            return;
        }
        if (!pending.isOpen()) {
            transfer = null;
            return;
        }
        long leaderNow = raw.status().softState().leader();
        if (leaderNow != standing.leader()) {
            return; // The node's view follows, and then this is called again.
        }
        if (leaderNow == pending.target) {
            pending.done(leaderNow);
        } else if (leaderNow == id && raw.status().transferee() != pending.target) {
            resumeLeavingJoint();
            pending.fail(new Failure(
                    Failure.Kind.REFUSED_TRANSFER,
                    id,
                    "node " + Long.toUnsignedString(pending.target)
                            + " is no voter, or did not take over within an election timeout: it may be down or behind, its disk full, or"
                            + " its state machine stalled"));
        } else if (leaderNow != id && leaderNow != RawNode.NONE) {
            pending.fail(new Failure(Failure.Kind.REFUSED_TRANSFER, leaderNow, "another node was faster"));
        } else {
            return;
        }
        transfer = null;
        open.forget(pending);
    }

    /** Steps down at once, if this node leads in the term that is meant. */
    void stepDown(Request.StepDown request) {
        SoftState soft = raw.status().softState();
        if (soft.role() != RoleName.LEADER || raw.status().hardState().term() != request.term) {
            open.failNotLeader(request, soft.leader());
            return;
        }
        abdicate();
        stepDown = request;
    }

    /** Gives leadership up, by entering the next term, as any server may at any time (§5.1). */
    private void abdicate() {
        long next = raw.status().hardState().term() + 1;
        raw.step(new Message.ForgetLeader(id, id, next));
    }

    /**
     * A leader that can store nothing applies nothing and answers no proposal, though all else about it is well: another
     * one does better. It hands leadership to the voter that has most of the log, however far that one is behind: to stay
     * would be worse. It steps down if that fails.
     */
    void leaveHangingDisk() {
        if (!standing.leads() || !writes.diskHangs()) {
            handedOn = false;
            return;
        }
        Status status = raw.status();
        if (status.transferee() != RawNode.NONE) {
            return;
        }
        Status.PeerProgress successor = successor(status, List.of());
        if (successor == null) {
            return; // Nobody else can lead.
        }
        if (handedOn) {
            LOGGER.warn("node {} steps down: its disk hangs, and no other node took over", id);
            abdicate();
        } else {
            LOGGER.warn(
                    "node {} hands leadership to node {}: no write to its disk has ended for two election timeouts",
                    id,
                    Long.toUnsignedString(successor.id()));
            handedOn = true;
            raw.transferLeader(successor.id());
        }
    }

    /**
     * Steps down because this node has a fault and commits have stopped. The voters in reach may need a new snapshot, which this node
     * cannot take, so they cannot accept an offer. A leader that is merely slow still commits, and stays.
     */
    void leaveWithoutSuccessor(String fault) {
        if (raw.leader() == id) {
            LOGGER.warn(
                    "node {} steps down: {}, and too few voters store its entries", Long.toUnsignedString(id), fault);
            abdicate();
        }
    }

    /**
     * Offers leadership to one voter after the other while this leader has a fault; each has an election timeout to take it.
     * If all decline, this node stays: an election would bring no better leader.
     *
     * @param fault why this node should not lead, or null
     * @param serves whether it commits and applies entries in spite of that
     */
    void offerLeadership(@Nullable String fault, boolean serves) {
        if (offering && raw.status().transferee() == RawNode.NONE) {
            offering = false;
            resumeLeavingJoint();
        }
        if (fault == null || !standing.leads() || writes.diskHangs()) {
            offered.clear();
            logged = false;
            extraPauseTicks = 0;
            return;
        }
        Status status = raw.status();
        boolean free = status.softState().role() == RoleName.LEADER && status.transferee() == RawNode.NONE;
        if (!free || ticks.now() < nextOfferTick + (serves && offered.isEmpty() ? extraPauseTicks : 0)) {
            return;
        }
        Status.PeerProgress next = successor(status, offered);
        if (next == null) {
            offered.clear();
            nextOfferTick = ticks.now() + pauseTicks;
            extraPauseTicks = Math.min(2 * extraPauseTicks + pauseTicks, (MAX_PAUSE_FACTOR - 1) * pauseTicks);
            return;
        }
        if (!logged) {
            logged = true;
            LOGGER.warn("node {} offers leadership to the other voters: {}", Long.toUnsignedString(id), fault);
        }
        offered.add(next.id());
        offering = true;
        raw.transferLeader(next.id());
    }

    /**
     * During a transfer the core drops its own proposal to leave a joint configuration, and repeats it only when another entry
     * is applied. After a failed transfer, an idle cluster needs that entry.
     */
    private void resumeLeavingJoint() {
        if (standing.configuration().autoLeave()) {
            raw.propose(List.of(new Entry(0, 0, EntryType.NORMAL, null)));
        }
    }

    /** Tells whether an offer is open, during which the core takes no proposals. */
    boolean isOffering() {
        return offering;
    }

    /** The other voter that has most of the log, or null. */
    private Status.@Nullable PeerProgress successor(Status status, Collection<Long> excluded) {
        Status.PeerProgress best = null;
        for (Status.PeerProgress peer : status.progress()) {
            boolean votes = peer.id() != id && status.configuration().voters().contains(peer.id());
            if (votes && !excluded.contains(peer.id()) && (best == null || isBetter(peer, best))) {
                best = peer;
            }
        }
        return best;
    }

    private static boolean isBetter(Status.PeerProgress peer, Status.PeerProgress other) {
        return peer.match() != other.match()
                ? peer.match() > other.match()
                : peer.recentlyActive() && !other.recentlyActive();
    }
}
