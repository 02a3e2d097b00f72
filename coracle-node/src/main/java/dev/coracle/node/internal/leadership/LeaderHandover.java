package dev.coracle.node.internal.leadership;

import dev.coracle.node.Failure;
import dev.coracle.node.internal.base.Failures;
import dev.coracle.node.internal.base.Logging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.node.internal.request.OpenRequests;
import dev.coracle.node.internal.request.Request;
import dev.coracle.node.internal.storage.OutstandingWrites;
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
public final class LeaderHandover {
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);

    /** Election timeouts between two rounds of offers that nobody has taken. */
    private static final int PAUSE_TIMEOUTS = 2;

    /** How many times as long that pause gets, by doubling, for a leader that still serves: each offer holds up proposals. */
    private static final int MAX_PAUSE_FACTOR = 32;

    private final long id;
    private final long pauseTicks;
    private final Ticks ticks;
    private final RawNode core;
    private final NodeState nodeState;
    private final OutstandingWrites writes;
    private final OpenRequests openRequests;

    /** The request under way, the only one; null if there is none, or none that {@link #check} has not ended yet. */
    private Request.@Nullable Transfer transfer;

    /** The request to step down that the core has followed, until the node's view shows that; null if there is none. */
    private Request.@Nullable StepDown stepDown;

    /** Whether leadership was handed on already because the disk hangs. */
    private boolean triedTransfer;

    /** The voters that were offered leadership in this round, and when the next offer may be made. */
    private final Set<Long> offered = new TreeSet<>();

    private long nextOfferTick;
    private boolean offering;

    /** By how much a leader that serves prolongs the current pause. */
    private long extraPauseTicks;

    /** Whether the current fault was logged. */
    private boolean logged;

    public LeaderHandover(
            NodeSettings settings,
            RawNode core,
            NodeState nodeState,
            Ticks ticks,
            OutstandingWrites writes,
            OpenRequests openRequests) {
        this.id = settings.id;
        this.pauseTicks = (long) PAUSE_TIMEOUTS * settings.electionTicks;
        this.ticks = ticks;
        this.core = core;
        this.nodeState = nodeState;
        this.writes = writes;
        this.openRequests = openRequests;
    }

    /** Begins what a leader is asked. */
    public void transfer(Request.Transfer request) {
        if (request.target == id) {
            request.done(id);
            openRequests.forget(request);
            return;
        }
        if (transfer != null && transfer.isOpen()) {
            openRequests.fail(
                    request,
                    Failures.of(Failure.Kind.TRANSFERRING, "leadership is being handed to another node already"));
            return;
        }
        core.transferLeader(request.target);
        transfer = request;
        check();
    }

    /** Ends what succeeded, and a transfer that the core has given up. */
    public void check() {
        Request.StepDown accepted = stepDown;
        if (accepted != null && !nodeState.isLeader()) {
            stepDown = null;
            accepted.done(nodeState.term());
            openRequests.forget(accepted);
        }
        Request.Transfer pending = transfer;
        if (pending == null) {
            return;
        }
        if (!pending.isOpen()) {
            transfer = null;
            return;
        }
        long leaderNow = core.status().softState().leader();
        if (leaderNow != nodeState.leader()) {
            return; // The node's view follows, and then this is called again.
        }
        if (leaderNow == pending.target) {
            pending.done(leaderNow);
        } else if (leaderNow == id && core.status().transferee() != pending.target) {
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
        openRequests.forget(pending);
    }

    /** Steps down at once, if this node leads in the term that is meant. */
    public void stepDown(Request.StepDown request) {
        SoftState soft = core.status().softState();
        if (soft.role() != RoleName.LEADER || core.status().hardState().term() != request.term) {
            openRequests.failNotLeader(request, soft.leader());
            return;
        }
        enterNextTerm();
        stepDown = request;
    }

    /** Gives leadership up, by entering the next term, as any server may at any time (§5.1). */
    private void enterNextTerm() {
        long next = core.status().hardState().term() + 1;
        core.step(new Message.ForgetLeader(id, id, next));
    }

    /**
     * A leader that can store nothing applies nothing and answers no proposal, though all else about it is well: another
     * one does better. It hands leadership to the voter that has most of the log, however far that one is behind: to stay
     * would be worse. It steps down if that fails.
     */
    public void leaveIfDiskHangs() {
        if (!nodeState.isLeader() || !writes.diskHangs()) {
            triedTransfer = false;
            return;
        }
        Status status = core.status();
        if (status.transferee() != RawNode.NONE) {
            return;
        }
        Status.PeerProgress successor = successor(status, List.of());
        if (successor == null) {
            return; // Nobody else can lead.
        }
        if (triedTransfer) {
            LOGGER.warn("node {} steps down: its disk hangs, and no other node took over", id);
            enterNextTerm();
        } else {
            LOGGER.warn(
                    "node {} hands leadership to node {}: no write to its disk has ended for two election timeouts",
                    id,
                    Long.toUnsignedString(successor.id()));
            triedTransfer = true;
            core.transferLeader(successor.id());
        }
    }

    /**
     * Steps down because this node has a fault and commits have stopped. The voters in reach may need a new snapshot, which this node
     * cannot take, so they cannot accept an offer. A leader that is merely slow still commits, and stays.
     */
    public void stepDownWithoutSuccessor(String fault) {
        if (core.leader() == id) {
            LOGGER.warn(
                    "node {} steps down: {}, and too few voters store its entries", Long.toUnsignedString(id), fault);
            enterNextTerm();
        }
    }

    /**
     * Offers leadership to one voter after the other while this leader has a fault; each has an election timeout to take it.
     * If all decline, this node stays: an election would bring no better leader.
     *
     * @param fault why this node should not lead, or null
     * @param serves whether it commits and applies entries in spite of that
     */
    public void offerLeadership(@Nullable String fault, boolean serves) {
        if (offering && core.status().transferee() == RawNode.NONE) {
            offering = false;
            resumeLeavingJoint();
        }
        if (fault == null || !nodeState.isLeader() || writes.diskHangs()) {
            offered.clear();
            logged = false;
            extraPauseTicks = 0;
            return;
        }
        Status status = core.status();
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
        core.transferLeader(next.id());
    }

    /**
     * During a transfer the core drops its own proposal to leave a joint configuration, and repeats it only when another entry
     * is applied. After a failed transfer, an idle cluster needs that entry.
     */
    private void resumeLeavingJoint() {
        if (nodeState.configuration().autoLeave()) {
            core.propose(List.of(new Entry(0, 0, EntryType.NORMAL, null)));
        }
    }

    /** Tells whether an offer is open, during which the core takes no proposals. */
    public boolean isOffering() {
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
