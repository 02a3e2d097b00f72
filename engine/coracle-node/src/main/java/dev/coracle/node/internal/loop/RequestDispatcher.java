package dev.coracle.node.internal.loop;

import dev.coracle.node.LogStore;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.leadership.LeaderHandover;
import dev.coracle.node.internal.propose.BatchingDelay;
import dev.coracle.node.internal.propose.PendingProposals;
import dev.coracle.node.internal.propose.ProposalAppender;
import dev.coracle.node.internal.read.LinearizableReads;
import dev.coracle.node.internal.request.InFlightRequestTracker;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.storage.OutstandingWrites;

/**
 * Starts the requests that need a leader: proposals, configuration changes, linearizable reads and leadership
 * transfers. Used only by the node's event loop.
 */
final class RequestDispatcher {
    private final long id;
    private final LogStore store;
    private final NodeState nodeState;
    private final InFlightRequestTracker openRequests;
    private final OutstandingWrites writes;
    private final PendingProposals proposals;
    private final ProposalAppender proposer;
    private final BatchingDelay batchingDelay;
    private final LinearizableReads reads;
    private final LeaderHandover handover;

    RequestDispatcher(
            NodeSettings settings,
            LogStore store,
            NodeState nodeState,
            InFlightRequestTracker openRequests,
            OutstandingWrites writes,
            PendingProposals proposals,
            ProposalAppender proposer,
            BatchingDelay batchingDelay,
            LinearizableReads reads,
            LeaderHandover handover) {
        this.id = settings.id;
        this.store = store;
        this.nodeState = nodeState;
        this.openRequests = openRequests;
        this.writes = writes;
        this.proposals = proposals;
        this.proposer = proposer;
        this.batchingDelay = batchingDelay;
        this.reads = reads;
        this.handover = handover;
    }

    /**
     * Starts the waiting requests if a leader is known. Some proposals may keep waiting, for two reasons. Too many disk
     * writes may be unfinished. Also, one call of this method proposes only as many commands as fit into one append
     * message.
     *
     * @param room whether the queue of disk writes had room when this iteration of the event loop began
     * @return the number of requests that were removed from the waiting queues
     */
    int dispatch(boolean room, long nowNanos) {
        int ready = room && nodeState.isLeader() ? openRequests.waiting().size() : 0;
        boolean delayProposals = batchingDelay.shouldWait(ready, proposals.size(), nowNanos);
        if (!room) {
            return 0;
        }
        int count = 0;
        if (nodeState.knowsLeader()) {
            count += delayProposals ? 0 : proposeWaiting();
            count += startWaitingForLeader();
        }
        proposer.proposeBatch();
        reads.requestIndexes();
        reads.retryUnanswered();
        return count;
    }

    private int proposeWaiting() {
        // Delay proposals while this leader is trying to hand over. If the disk is full, do not delay them,
        // because they will be refused anyway.
        boolean held = handover.holdsProposals() && store.hasSpace();
        return proposer.proposeWaiting(nodeState.leader(), writes.hasRoomForEntries() && !held);
    }

    private int startWaitingForLeader() {
        int count = openRequests.waitingForLeader().size();
        for (int i = 0; i < count; i++) {
            NodeRequest<?> request = openRequests.waitingForLeader().removeFirst();
            if (!request.isOpen()) {
                continue;
            }
            if (request instanceof NodeRequest.Read read) {
                reads.add(read);
            } else if (nodeState.leader() != id) {
                openRequests.failNotLeader(request, nodeState.leader());
            } else if (request instanceof NodeRequest.Transfer transfer) {
                // Propose the waiting commands first, because the Raft core refuses proposals during a leadership
                // transfer. If they do not all fit into one append message, the rest fail later with a retryable error.
                proposeWaiting();
                proposer.proposeBatch();
                handover.transfer(transfer);
            }
        }
        return count;
    }
}
