package dev.coracle.node.internal.loop;

import dev.coracle.node.Failure;
import dev.coracle.node.internal.apply.ApplyTaskQueue;
import dev.coracle.node.internal.apply.ReadsAwaitingLogIndex;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.node.internal.leadership.LeaderHandover;
import dev.coracle.node.internal.propose.BatchingDelay;
import dev.coracle.node.internal.read.LeaderLeaseVoteGuard;
import dev.coracle.node.internal.request.InFlightRequestTracker;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.request.RequestQueue;
import dev.coracle.node.internal.snapshot.SnapshotSchedule;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RawNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes callers' requests from the request queue. A request that needs a leader is left for the
 * {@link RequestDispatcher}, and any other request is served at once. Used only by the node's event loop.
 */
final class RequestQueueConsumer {
    /** The maximum number of requests handled in one iteration of the event loop. */
    private static final int TURN_LIMIT = 1024;

    private final long id;
    private final RawNode core;
    private final NodeState nodeState;
    private final RequestQueue requests;
    private final InFlightRequestTracker openRequests;
    private final BatchingDelay batchingDelay;
    private final ApplyTaskQueue applier;
    private final ReadsAwaitingLogIndex readsAtIndex;
    private final SnapshotSchedule schedule;
    private final LeaderLeaseVoteGuard voteGuard;
    private final LeaderHandover handover;
    private final StatusReporter statusReporter;

    /**
     * The request that has left the queue, but is not yet registered as in flight. This field keeps the request from
     * being lost if the registration runs out of memory.
     */
    private @Nullable NodeRequest<?> untracked;

    RequestQueueConsumer(
            NodeSettings settings,
            RawNode core,
            NodeState nodeState,
            RequestQueue requests,
            InFlightRequestTracker openRequests,
            BatchingDelay batchingDelay,
            ApplyTaskQueue applier,
            ReadsAwaitingLogIndex readsAtIndex,
            SnapshotSchedule schedule,
            LeaderLeaseVoteGuard voteGuard,
            LeaderHandover handover,
            StatusReporter statusReporter) {
        this.id = settings.id;
        this.core = core;
        this.nodeState = nodeState;
        this.requests = requests;
        this.openRequests = openRequests;
        this.batchingDelay = batchingDelay;
        this.applier = applier;
        this.readsAtIndex = readsAtIndex;
        this.schedule = schedule;
        this.voteGuard = voteGuard;
        this.handover = handover;
        this.statusReporter = statusReporter;
    }

    /** Takes the queued requests, and returns their number. */
    int take(long nowNanos) {
        int count = 0;
        while (count < TURN_LIMIT) {
            NodeRequest<?> request = requests.poll();
            if (request == null) {
                break;
            }
            count++;
            untracked = request;
            openRequests.add(request);
            untracked = null;
            if (request.deadlineNanos - nowNanos <= 0) {
                openRequests.fail(
                        request,
                        RequestFailureFactory.of(Failure.Kind.OVERLOADED, "its deadline passed while it was queued"));
            } else if (request instanceof NodeRequest.Replicated<?> replicated) {
                replicated.setArrivedNanos(nowNanos);
                openRequests.waiting().addLast(replicated);
                batchingDelay.arrived(replicated.sizeBytes, nowNanos);
            } else if (request.needsLeader()) {
                openRequests.waitingForLeader().addLast(request);
            } else {
                serve(request, nowNanos);
            }
        }
        return count;
    }

    /**
     * Handles a request that does not need a leader. The request is either completed immediately, or passed to the
     * component that will complete it later.
     */
    private void serve(NodeRequest<?> request, long nowNanos) {
        if (request instanceof NodeRequest.ReadAt read) {
            readsAtIndex.add(read);
        } else if (request instanceof NodeRequest.Read read) {
            applier.add(new StateMachineTask.Reads(List.of(read)));
        } else if (request instanceof NodeRequest.TakeSnapshot takeSnapshot) {
            schedule.await(takeSnapshot, core.committed());
        } else if (request instanceof NodeRequest.AskStatus askStatus) {
            askStatus.done(statusReporter.status(nowNanos));
            openRequests.forget(request);
        } else if (request instanceof NodeRequest.Campaign campaign) {
            // Do not campaign while a leader may hold a lease, because the lease relies on this node not voting. The
            // only voter of a cluster may campaign anyway, provided that it knows no leader. If it does know one, that
            // leader is from an earlier configuration and may still hold a lease.
            boolean bound = voteGuard.isBinding() && (nodeState.knowsLeader() || !isOnlyVoter());
            if (!bound) {
                core.campaign();
            }
            campaign.done(!bound);
            openRequests.forget(request);
        } else if (request instanceof NodeRequest.ForgetLeader forgetLeader) {
            forgetLeader.done(core.forgetLeader().isAccepted());
            openRequests.forget(request);
        } else if (request instanceof NodeRequest.StepDown stepDown) {
            handover.stepDown(stepDown);
        } else {
            throw Check.unreachable("a request that nobody serves");
        }
    }

    private boolean isOnlyVoter() {
        ConfState configuration = nodeState.configuration();
        return configuration.voters().equals(List.of(id))
                && configuration.votersOutgoing().isEmpty();
    }

    /** Fails all started and queued requests of a stopped node, and returns the number of queued ones. */
    int failAll(Failure stopped) {
        openRequests.failAll(stopped);
        if (untracked != null) {
            untracked.fail(stopped);
            untracked = null;
        }
        int count = 0;
        for (NodeRequest<?> request = requests.poll(); request != null; request = requests.poll()) {
            request.fail(stopped);
            count++;
        }
        return count;
    }
}
