package dev.coracle.node.internal.leadership;

import dev.coracle.node.Failure;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.request.InFlightRequestTracker;
import dev.coracle.node.internal.request.NodeRequest;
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
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends this node's leadership, either on a request to transfer it or to step down, or because the node is unfit to
 * lead. Used only by the node's event loop.
 */
public final class LeaderHandover {
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    /**
     * The backoff, in election timeouts, between an unhealthy leader's attempts to transfer leadership after all voters
     * have declined.
     */
    private static final int PAUSE_TIMEOUTS = 2;

    /**
     * The maximum backoff between an unhealthy leader's attempts to transfer leadership, as a multiple of the initial
     * backoff. Each attempt blocks proposals, so a leader that can still serve requests doubles its backoff whenever
     * all voters have declined.
     */
    private static final int MAX_PAUSE_FACTOR = 32;

    private final long id;
    private final String name;
    private final long pauseTicks;
    private final RaftTickClock ticks;
    private final RawNode core;
    private final NodeState nodeState;
    private final OutstandingWrites writes;
    private final InFlightRequestTracker openRequests;
    private final NodeHealthMonitor health;
    private final SuccessorSearch search;

    /** The log's last index when this leader was elected, or 0 if it keeps the leadership even while it is behind. */
    private long inheritedIndex;

    /** The request for the leadership transfer in progress, or null. It is cleared when the transfer ends. */
    private NodeRequest.@Nullable Transfer transfer;

    /**
     * A step-down request that was carried out but is not yet answered, or null. It is answered once {@link NodeState}
     * shows that this node no longer leads.
     */
    private NodeRequest.@Nullable StepDown stepDown;

    /** Whether this leader has already tried to transfer leadership because its disk hangs. */
    private boolean triedTransfer;

    /**
     * The voters that this unhealthy leader has already asked to take over. The set is cleared once all have been
     * asked.
     */
    private final Set<Long> offered = new TreeSet<>();

    private long nextOfferTick;
    private boolean offering;

    /**
     * The additional backoff, in ticks, before an unhealthy leader tries again to transfer leadership. It grows each
     * time that all voters decline. It applies only while the leader can still serve requests.
     */
    private long extraPauseTicks;

    /** Whether the leader's current fault has been logged. */
    private boolean logged;

    public LeaderHandover(
            NodeSettings settings,
            RawNode core,
            NodeState nodeState,
            RaftTickClock ticks,
            OutstandingWrites writes,
            InFlightRequestTracker openRequests,
            NodeHealthMonitor health) {
        this.id = settings.id;
        this.name = settings.logPrefix + "node " + Long.toUnsignedString(id);
        this.pauseTicks = (long) PAUSE_TIMEOUTS * settings.electionTicks;
        this.ticks = ticks;
        this.core = core;
        this.nodeState = nodeState;
        this.writes = writes;
        this.openRequests = openRequests;
        this.health = health;
        this.search = new SuccessorSearch(settings, nodeState, ticks);
    }

    public void setSuccessorProbe(Function<List<Long>, CompletableFuture<Long>> probe) {
        search.enable(probe);
    }

    /** Called when this node becomes the leader. A {@code chosen} leader stays even while it is behind. */
    public void onElected(long lastIndex, boolean chosen) {
        inheritedIndex = chosen || !search.isEnabled() ? 0 : lastIndex;
        search.reset();
    }

    /** Only the inherited entries count, so that load alone moves no leadership. */
    private boolean isElectedBehind() {
        return nodeState.isLeader() && health.isBehind(inheritedIndex);
    }

    /** Probes the voters as soon as a fault is in sight, so that the handover need not wait for the result. */
    public void searchSuccessor() {
        // Until the inherited entries are committed, a voter that has not applied them would pass the probe.
        if ((nodeState.isLeader() && health.expectsFault())
                || (isElectedBehind() && core.committed() >= inheritedIndex)) {
            search.advance(offered);
        } else {
            search.reset();
        }
    }

    /** Starts a requested leadership transfer. The request fails if another transfer is in progress. */
    public void transfer(NodeRequest.Transfer request) {
        if (request.target == id) {
            request.done(id);
            openRequests.forget(request);
            return;
        }
        if (transfer != null && transfer.isOpen()) {
            openRequests.fail(
                    request,
                    RequestFailureFactory.of(
                            Failure.Kind.TRANSFERRING, "a leadership transfer is already in progress"));
            return;
        }
        core.transferLeader(request.target);
        transfer = request;
        answerFinishedRequests();
    }

    /** Answers a pending request to step down or to transfer leadership, once its outcome is known. */
    public void answerFinishedRequests() {
        NodeRequest.StepDown accepted = stepDown;
        if (accepted != null && !nodeState.isLeader()) {
            stepDown = null;
            accepted.done(nodeState.term());
            openRequests.forget(accepted);
        }
        NodeRequest.Transfer pending = transfer;
        if (pending == null) {
            return;
        }
        if (!pending.isOpen()) {
            transfer = null;
            return;
        }
        long leaderNow = core.status().softState().leader();
        if (leaderNow != nodeState.leader()) {
            return; // nodeState does not show the leader change yet. This method runs again once it does.
        }
        if (leaderNow == pending.target) {
            pending.done(leaderNow);
        } else if (leaderNow == id && core.status().transferee() != pending.target) {
            // The requested transfer has failed, and its caller may now try a membership change instead. Postpone the
            // next automatic transfer, because the Raft core would refuse that change while a transfer is in progress.
            nextOfferTick = Math.max(nextOfferTick, ticks.now() + pauseTicks / PAUSE_TIMEOUTS);
            resumeLeavingJoint();
            pending.fail(new Failure(
                    Failure.Kind.REFUSED_TRANSFER,
                    id,
                    "node " + Long.toUnsignedString(pending.target)
                            + " is not a voter, or did not take over within an election timeout: it may be down or behind,"
                            + " its disk full, or its state machine stalled"));
        } else if (leaderNow != id && leaderNow != RawNode.NONE) {
            pending.fail(new Failure(Failure.Kind.REFUSED_TRANSFER, leaderNow, "another node became the leader first"));
        } else {
            return;
        }
        transfer = null;
        openRequests.forget(pending);
    }

    /** Steps down at once if this node leads in the requested term, and fails the request otherwise. */
    public void stepDown(NodeRequest.StepDown request) {
        SoftState soft = core.status().softState();
        if (soft.role() != RoleName.LEADER || core.status().hardState().term() != request.term) {
            openRequests.failNotLeader(request, soft.leader());
            return;
        }
        enterNextTerm();
        stepDown = request;
    }

    /** Gives up leadership by entering the next term, which Raft allows any server to do at any time (§5.1). */
    private void enterNextTerm() {
        long next = core.status().hardState().term() + 1;
        core.step(new Message.ForgetLeader(id, id, next));
    }

    /**
     * Gives up leadership if this leader's disk hangs, because the leader can then neither apply entries nor respond to
     * proposals. It first tries to transfer leadership to the best voter, even if that voter is far behind.
     * If the transfer fails, it steps down.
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
        long successor = successor(status, List.of());
        if (successor == RawNode.NONE) {
            return; // Remain the leader, because there is no other voter.
        }
        if (triedTransfer) {
            LOGGER.warn("{} steps down: its disk hangs, and no other node took over", name);
            enterNextTerm();
        } else {
            LOGGER.warn(
                    "{} transfers leadership to node {}: no write to its disk has completed for two election timeouts",
                    name,
                    Long.toUnsignedString(successor));
            triedTransfer = true;
            core.transferLeader(successor);
        }
    }

    /**
     * Makes this leader step down because it has a fault, such as a full disk, and can no longer commit. Not called for
     * a leader that is merely slow.
     *
     * <p>No leadership transfer is tried, because a successor must first catch up with this leader's log. The reachable
     * voters may need a snapshot for that, and this node may be unable to provide one.
     */
    public void stepDownWithoutSuccessor(String fault) {
        if (core.leader() == id) {
            LOGGER.warn("{} steps down: {}, and too few voters store its entries", name, fault);
            enterNextTerm();
        }
    }

    /**
     * Tries to transfer leadership to one voter after another while this leader is unhealthy, or was elected while
     * it was behind. Each voter has one election timeout to take over. If none does, this node stays leader, because an
     * election would not find a better leader. A leader that still serves tries only voters that pass the probe.
     *
     * @param fault why this node should not lead, or null if it is healthy
     * @param serves whether this node still commits and applies entries despite the fault
     */
    public void offerLeadership(@Nullable String fault, boolean serves) {
        if (offering && core.status().transferee() == RawNode.NONE) {
            offering = false;
            resumeLeavingJoint();
        }
        if ((fault == null && !isElectedBehind()) || !nodeState.isLeader() || writes.diskHangs()) {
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
        Long next = serves && search.isEnabled() ? search.result() : Long.valueOf(successor(status, offered));
        if (next == null || (next == RawNode.NONE && serves && search.isEnabled() && offered.isEmpty())) {
            return;
        }
        if (next == RawNode.NONE) {
            offered.clear();
            nextOfferTick = ticks.now() + pauseTicks;
            extraPauseTicks = Math.min(2 * extraPauseTicks + pauseTicks, (MAX_PAUSE_FACTOR - 1) * pauseTicks);
            return;
        }
        if (fault == null) {
            LOGGER.info(
                    "{} offers leadership to node {}: its state machine is behind", name, Long.toUnsignedString(next));
        } else if (!logged) {
            logged = true;
            LOGGER.warn("{} offers leadership to the other voters: {}", name, fault);
        }
        offered.add(next);
        search.reset();
        offering = true;
        core.transferLeader(next);
    }

    /**
     * Proposes an empty entry after a failed leadership transfer, so that the Raft core leaves a joint configuration.
     * The core normally proposes leaving by itself, but that proposal is dropped during a transfer. The core retries
     * only when another entry is applied, which would never happen in an idle cluster.
     */
    private void resumeLeavingJoint() {
        if (nodeState.configuration().autoLeave()) {
            core.propose(List.of(new Entry(0, 0, EntryType.NORMAL, null)));
        }
    }

    /**
     * Tells whether proposals should wait. The Raft core accepts none during an offer. A leader that was elected while it
     * was behind could not apply them yet, and their callers can retry on a successor only if they were not appended.
     */
    public boolean holdsProposals() {
        return offering || isElectedBehind();
    }

    /**
     * Returns the voter that has passed the probe, or else the one with the highest match index, leaving out this node
     * and {@code excluded}. Returns {@link RawNode#NONE} if there is none.
     */
    private long successor(Status status, Collection<Long> excluded) {
        Long probed = search.result();
        if (probed != null && probed != RawNode.NONE) {
            return probed;
        }
        Status.PeerProgress best = null;
        for (Status.PeerProgress peer : status.progress()) {
            boolean votes = peer.id() != id && status.configuration().voters().contains(peer.id());
            if (votes && !excluded.contains(peer.id()) && (best == null || isBetter(peer, best))) {
                best = peer;
            }
        }
        return best == null ? RawNode.NONE : best.id();
    }

    private static boolean isBetter(Status.PeerProgress peer, Status.PeerProgress other) {
        return peer.match() != other.match()
                ? peer.match() > other.match()
                : peer.recentlyActive() && !other.recentlyActive();
    }
}
