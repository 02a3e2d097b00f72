package dev.coracle.node.internal.propose;

import dev.coracle.node.Failure;
import dev.coracle.node.LogStore;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.node.internal.request.InFlightRequestTracker;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.storage.UnwrittenBytesTracker;
import dev.coracle.node.transport.SequencedReply;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.Proposal;
import dev.coracle.raft.ProposalOutcome;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds requests to a leader's log in the order of their arrival. Commands are proposed in batches, and configuration
 * changes one at a time. Used only by the node's event loop.
 */
public final class ProposalAppender {
    private final NodeSettings settings;
    private final RawNode core;
    private final LogStore store;
    private final InFlightRequestTracker openRequests;
    private final PendingProposals pending;
    private final UnwrittenBytesTracker unwritten;
    private final UncommittedBytesTracker uncommitted;

    /**
     * The entries of the next batch to propose. {@code batchRequests} holds their requests in the same order, and
     * {@code batchBytes} their total size.
     */
    private final List<Entry> batch = new ArrayList<>();

    private final List<NodeRequest.Proposal> batchRequests = new ArrayList<>();
    private long batchBytes;

    /** The only {@linkplain SequencedReply sequence} that may continue, and its last position in the log or the batch. */
    private @Nullable Object sequence;

    private long lastPosition;

    /**
     * Creates a proposer.
     *
     * @param pending receives each request once its entry is in the log
     */
    public ProposalAppender(
            NodeSettings settings,
            RawNode core,
            LogStore store,
            InFlightRequestTracker openRequests,
            PendingProposals pending,
            UnwrittenBytesTracker unwritten,
            UncommittedBytesTracker uncommitted) {
        this.unwritten = unwritten;
        this.uncommitted = uncommitted;
        this.settings = settings;
        this.core = core;
        this.store = store;
        this.openRequests = openRequests;
        this.pending = pending;
    }

    /**
     * Starts to propose the waiting requests, or fails them if another node leads. A configuration change is proposed
     * on its own. Commands are collected into a batch, and this method stops when the batch fills one append message.
     * The caller must afterwards call {@link #proposeBatch} to propose that batch.
     *
     * @param hasRoom whether the disk can take more entries; if not, a leader's requests keep waiting
     * @return the number of requests taken from the waiting queue
     */
    public int proposeWaiting(long leader, boolean hasRoom) {
        boolean isLeader = leader == settings.id;
        int limit = hasRoom || !isLeader ? openRequests.waiting().size() : 0;
        int count = 0;
        while (count < limit && batchBytes < settings.maxSizePerMessage) {
            NodeRequest.Replicated<?> request = openRequests.waiting().getFirst();
            if (isLeader && request.isOpen() && !unwritten.tryPropose(request.sizeBytes)) {
                break;
            }
            openRequests.waiting().removeFirst();
            count++;
            if (!request.isOpen()) {
                continue;
            }
            if (!isLeader) {
                openRequests.failNotLeader(request, leader);
            } else if (request instanceof NodeRequest.Proposal proposal) {
                add(proposal);
            } else if (request instanceof NodeRequest.Configuration change) {
                propose(change);
            }
        }
        return count;
    }

    private void add(NodeRequest.Proposal proposal) {
        SequencedReply<?> sequenced = proposal.sequenced();
        if (sequenced != null && !admitsInOrder(proposal, sequenced)) {
            return;
        }
        // A sequence never uses the reserve, because its caller starts a new one after each refusal.
        if (!store.hasSpace()
                && (sequenced != null || !(proposal.entry.isEmpty() || settings.usesReserve.test(proposal.entry)))) {
            openRequests.fail(
                    proposal,
                    RequestFailureFactory.of(Failure.Kind.NO_SPACE, "the disk has no space for more proposals"));
            return;
        }
        if (!proposal.entry.isEmpty() && !uncommitted.tryTake(proposal.sizeBytes)) {
            openRequests.fail(
                    proposal,
                    RequestFailureFactory.of(
                            Failure.Kind.OVERLOADED, "too many earlier proposals still wait for a majority"));
            return;
        }
        batch.add(proposal.entry);
        batchRequests.add(proposal);
        batchBytes += proposal.entry.encodedSize();
        if (sequenced != null) {
            sequence = sequenced.sequence();
            lastPosition = sequenced.position();
        }
    }

    /**
     * Returns whether a proposal has the current term and continues its sequence, and fails it if not. The Raft core gets
     * no input before the batch is proposed, so its term cannot change in between.
     */
    private boolean admitsInOrder(NodeRequest.Proposal proposal, SequencedReply<?> sequenced) {
        if (core.leader() != settings.id || core.term() != sequenced.term()) {
            openRequests.failNotLeader(proposal, core.leader());
            return false;
        }
        boolean isNext = sequenced.sequence().equals(sequence) && sequenced.position() == lastPosition + 1;
        if (!isNext && sequenced.position() != 0) {
            refuse(
                    proposal,
                    "an earlier command of this proposer was not appended, or a newer proposer has replaced it. Call"
                            + " asLeader again, and decide again from the state");
            return false;
        }
        return true;
    }

    /** Proposes the collected commands to the Raft core, if there are any. */
    public void proposeBatch() {
        if (batch.isEmpty()) {
            return;
        }
        Proposal proposal = core.propose(batch);
        uncommitted.onProposed(proposal, batch.size());
        for (int i = 0; i < batchRequests.size(); i++) {
            if (proposal.outcome() != ProposalOutcome.APPENDED
                    && batchRequests.get(i).sequenced() != null) {
                sequence = null;
            }
            handleOutcome(batchRequests.get(i), proposal, i);
        }
        batch.clear();
        batchRequests.clear();
        batchBytes = 0;
    }

    /** Proposes a configuration change, after the commands that arrived before it. */
    private void propose(NodeRequest.Configuration request) {
        proposeBatch();
        if (request.expected != null
                && !request.expected.isEquivalentTo(core.status().configuration())) {
            openRequests.fail(
                    request,
                    RequestFailureFactory.of(Failure.Kind.CHANGE_PENDING, "the configuration has changed meanwhile"));
            return;
        }
        Proposal proposal = request.confChange != null
                ? core.proposeConfChange(request.confChange)
                : core.proposeConfChange(Objects.requireNonNull(request.confChangeV2), request.context);
        handleOutcome(request, proposal, 0);
    }

    /**
     * Handles the Raft core's answer to a proposal. If the entry was appended, the request is tracked until it commits.
     * If there is no leader, the request waits again. In all other cases it fails.
     */
    private void handleOutcome(NodeRequest.Replicated<?> request, Proposal proposal, int position) {
        switch (proposal.outcome()) {
            case APPENDED -> {
                request.setPosition(proposal.term(), proposal.firstIndex() + position);
                pending.add(request);
            }
            case REFUSED_PENDING_CHANGE ->
                openRequests.fail(
                        request,
                        RequestFailureFactory.of(
                                Failure.Kind.CHANGE_PENDING, "another configuration change is not applied yet"));
            case REFUSED_JOINT ->
                openRequests.fail(
                        request,
                        RequestFailureFactory.of(
                                Failure.Kind.CHANGE_PENDING, "the configuration is joint and must be left first"));
            case REFUSED_NOT_JOINT -> refuse(request, "the configuration is not joint");
            case DROPPED_MALFORMED -> refuse(request, "the change cannot be read");
            // Leadership was just lost, so the request waits for the next leader.
            case DROPPED_NO_LEADER -> openRequests.waiting().addLast(request);
            case DROPPED_NOT_LEADER, DROPPED_NOT_MEMBER ->
                openRequests.failNotLeader(request, core.status().softState().leader());
            case DROPPED_TRANSFERRING ->
                openRequests.fail(
                        request,
                        RequestFailureFactory.of(
                                Failure.Kind.TRANSFERRING, "leadership is being transferred to another node"));
            case DROPPED_BACKLOG ->
                openRequests.fail(
                        request,
                        RequestFailureFactory.of(
                                Failure.Kind.OVERLOADED,
                                "more than " + settings.maxUncommittedBytes
                                        + " bytes of proposals are not applied yet"));
            case FORWARDED -> throw Check.unreachable("proposals are not forwarded");
        }
    }

    private void refuse(NodeRequest.Replicated<?> request, String reason) {
        openRequests.fail(request, RequestFailureFactory.of(Failure.Kind.REFUSED_CONFIG, reason));
    }
}
