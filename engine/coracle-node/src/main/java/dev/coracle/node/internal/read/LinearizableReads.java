package dev.coracle.node.internal.read;

import dev.coracle.node.internal.apply.ApplyTaskQueue;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.node.transport.ForwardedRead;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;
import dev.coracle.raft.RandomSource;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.ReadState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves linearizable reads, which see every write that was acknowledged before they began (thesis §6.4). Each read
 * gets a commit index from the leader, confirmed by a round of heartbeats, by the term of the follower that asks, or by
 * the {@link LeaderLease}. The read runs once the state machine has reached that index. Used only by the node's event
 * loop.
 */
public final class LinearizableReads {
    private final NodeSettings settings;
    private final long id;
    private final RawNode core;
    private final NodeState nodeState;
    private final RaftTickClock ticks;
    private final LeaderLease lease;
    private final ApplyTaskQueue applier;

    /**
     * The reads collected in this iteration of the event loop, which will share one ReadIndex request. Reads that may
     * be served from the leader's lease are collected in {@code turnLeaseReads} instead.
     */
    private List<NodeRequest.Read> turnReads = new ArrayList<>();

    private List<NodeRequest.Read> turnLeaseReads = new ArrayList<>();

    /** The reads of this iteration that need no ReadIndex request, because a follower's term has confirmed each one. */
    private List<NodeRequest.Read> turnConfirmedReads = new ArrayList<>();

    /** The reads that wait for the answer to a ReadIndex request. */
    private final PendingReads pending;

    /** The reads whose read index is known, but whose entry at that index is not yet queued for the state machine. */
    private final List<ConfirmedReads> confirmedReads = new ArrayList<>();

    private record ConfirmedReads(long index, List<NodeRequest.Read> reads) {}

    public LinearizableReads(
            NodeSettings settings,
            RawNode core,
            NodeState nodeState,
            RaftTickClock ticks,
            LeaderLease lease,
            ApplyTaskQueue applier,
            RandomSource random) {
        this.settings = settings;
        this.id = settings.id;
        this.core = core;
        this.nodeState = nodeState;
        this.ticks = ticks;
        this.lease = lease;
        this.applier = applier;
        this.pending = new PendingReads(id, random);
    }

    /** Collects a read, which the next call of {@link #requestIndexes} starts. */
    public void add(NodeRequest.Read read) {
        ForwardedRead forwarded = read.forwarded();
        if (forwarded != null && isConfirmedBy(forwarded.follower(), forwarded.term())) {
            turnConfirmedReads.add(read);
            return;
        }
        (read.leased && lease.isEnabled() ? turnLeaseReads : turnReads).add(read);
    }

    /** Requests a read index for the reads that were collected since the last call. */
    public void requestIndexes() {
        if (!turnConfirmedReads.isEmpty()) {
            confirmedReads.add(new ConfirmedReads(core.committed(), turnConfirmedReads));
            turnConfirmedReads = new ArrayList<>();
            queueReached();
        }
        if (!turnLeaseReads.isEmpty()) {
            readFromLease(turnLeaseReads);
            turnLeaseReads = new ArrayList<>();
        }
        if (!turnReads.isEmpty()) {
            ask(turnReads);
            turnReads = new ArrayList<>();
        }
    }

    /**
     * Repeats the ReadIndex requests once the oldest has been unanswered for an election timeout, since a request or
     * its reply may be lost.
     */
    public void retryUnanswered() {
        if (nodeState.knowsLeader() && pending.hasRequestAsOldAs(ticks.now() - settings.electionTicks)) {
            List<NodeRequest.Read> open = pending.takeAll();
            if (!open.isEmpty()) {
                ask(open);
            }
        }
    }

    /**
     * Schedules the unanswered ReadIndex requests to be sent again, because the previous leader will not answer them.
     */
    public void leaderChanged() {
        List<NodeRequest.Read> unanswered = pending.takeAll();
        turnReads.addAll(unanswered);
    }

    private void ask(List<NodeRequest.Read> asking) {
        ask(asking, false);
    }

    private void ask(List<NodeRequest.Read> asking, boolean leased) {
        // Read the clock before the ReadIndex request sends its heartbeats. The leader's lease is measured from this
        // time, so reading the clock later would make the lease last too long.
        long nowNanos = lease.now();
        long leaseTerm = lease.mayUseRound(nowNanos) ? nodeState.leadingTerm() : 0;
        core.readIndex(pending.ask(asking, core.term(), ticks.now(), nowNanos, leaseTerm, leased));
    }

    /**
     * Serves reads from the leader's lease if possible. If this node is a follower, it asks the leader, which may
     * answer from its lease.
     */
    private void readFromLease(List<NodeRequest.Read> asking) {
        if (nodeState.leader() != id) {
            ask(asking, true);
            return;
        }
        long index = leasedIndex();
        if (index < 0) {
            // This leader holds no lease, so confirm these reads with an ordinary ReadIndex request. That request's
            // round of heartbeats also starts the next lease.
            turnReads.addAll(asking);
        } else {
            confirmedReads.add(new ConfirmedReads(index, asking));
            queueReached();
        }
    }

    /**
     * Returns the reply to a follower's ReadIndex request if this leader's lease or the follower's term confirms it.
     * Otherwise it returns null, and the Raft core must handle the message.
     */
    public Message.@Nullable ReadIndexReply answerWithoutHeartbeats(Message message) {
        if (!(message instanceof Message.ReadIndex request)) {
            return null;
        }
        long index = -1;
        if (PendingReads.isLeased(request)) {
            index = leasedIndex();
        } else if (isConfirmedBy(request.from(), PendingReads.senderTerm(request))) {
            index = core.committed();
        }
        if (index < 0) {
            return null;
        }
        return new Message.ReadIndexReply(id, request.from(), leadingTermNow(), index, request.entries());
    }

    /**
     * Tells whether this node's commit index is a valid read index for a read, given that {@code follower} was in
     * {@code term} after the read began.
     *
     * <p>That fact proves as much as the follower's response to a heartbeat, but only for this read. It must not reach
     * the Raft core or the lease: the core would also confirm reads that began later than this one, and the follower
     * has not promised to withhold its vote.
     */
    private boolean isConfirmedBy(long follower, long term) {
        ConfState configuration = nodeState.configuration();
        return term != 0
                && term == leadingTermNow()
                && core.hasCommittedInTerm()
                && isMajorityWith(follower, configuration.voters())
                && (!configuration.isJoint() || isMajorityWith(follower, configuration.votersOutgoing()));
    }

    /** Tells whether this node and {@code follower} are a majority of the given voters. */
    private boolean isMajorityWith(long follower, List<Long> voters) {
        int count = 0;
        for (long voter : voters) {
            if (voter == id || voter == follower) {
                count++;
            }
        }
        return count > voters.size() / 2;
    }

    /**
     * Returns the current term if this node is the leader, and 0 otherwise. It asks the Raft core, since
     * {@link NodeState} may lag behind it.
     */
    private long leadingTermNow() {
        return core.leader() == id ? core.term() : 0;
    }

    /**
     * Returns the read index for a read that arrived before this call, or -1 if this node holds no lease.
     *
     * <p>The commit index is read first, and the lease is then checked again. If the lease still holds, this node was
     * the only leader when it read the index, however long the process paused in between. The index therefore covers
     * every write acknowledged before the read began. Holding a lease also implies that an entry of this term is
     * committed.
     */
    private long leasedIndex() {
        long leading = leadingTermNow();
        if (leading == 0) {
            return -1;
        }
        lease.demand();
        if (lease.needsRenewal(leading) && !pending.hasLeaderRoundSince(leading, lease.now() - settings.tickNanos)) {
            ask(List.of());
        }
        if (!lease.holds(leading)) {
            return -1;
        }
        long index = core.committed();
        return lease.holds(leading) ? index : -1;
    }

    /** Handles the answer to a ReadIndex request, which confirms its reads and may renew the lease. */
    public void onReadState(ReadState state) {
        PendingReads.Batch answered = pending.answered(state.context());
        if (answered != null) {
            if (answered.leaderTerm() != 0 && answered.leaderTerm() == leadingTermNow()) {
                // Renew the lease only if this node has been the leader ever since it sent the ReadIndex request.
                // Otherwise the response may confirm the leadership of another node.
                lease.confirmed(answered.leaderTerm(), answered.askedNanos());
            }
            if (!answered.reads().isEmpty()) {
                confirmedReads.add(new ConfirmedReads(state.index(), answered.reads()));
            }
        }
    }

    /**
     * Discards reads whose deadline passed while they waited for their read index to be applied. Otherwise they would
     * pile up while the state machine hangs.
     */
    public void dropEnded() {
        confirmedReads.removeIf(confirmed -> confirmed.reads().stream().noneMatch(NodeRequest::isOpen));
    }

    /**
     * Hands confirmed reads to the state machine's queue. A read is queued only after the entry at its read index has
     * been queued, so the read runs after that entry is applied.
     */
    public void queueReached() {
        confirmedReads.removeIf(confirmed -> {
            boolean reached = confirmed.index() <= applier.lastIndex();
            if (reached) {
                applier.add(new StateMachineTask.Reads(confirmed.reads()));
            }
            return reached;
        });
    }
}
