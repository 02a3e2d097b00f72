package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.raft.RawNode;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/**
 * Tracks each request from its arrival in the event loop until it ends, enforces its deadline, and holds the requests
 * that cannot start yet. Used only by the node's event loop.
 *
 * <p>A waiting request that expires stays in its queue, so code that takes one must check {@link NodeRequest#isOpen}. The
 * thread that applies entries may complete a request at any time. The event loop learns of that later, and then calls
 * {@link #forget}.
 */
public final class InFlightRequestTracker {
    private final long id;
    private final NodeState nodeState;
    private final RequestQueue queue;
    private final Consumer<NodeRequest<?>> expire = this::expire;

    /**
     * All tracked requests, indexed by deadline. A request stays here until {@link #forget} is called for it, which
     * guarantees that it times out if nothing else completes it.
     */
    private final DeadlineWheel wheel;

    /** Proposals and configuration changes that wait for a leader or for the disk, in order of arrival. */
    private final ArrayDeque<NodeRequest.Replicated<?>> waiting = new ArrayDeque<>();

    /**
     * Linearizable reads and leadership transfers that wait for a leader. They are queued apart from proposals, because
     * they need no room for entries on the disk.
     */
    private final ArrayDeque<NodeRequest<?>> waitingForLeader = new ArrayDeque<>();

    /** The number of requests that have timed out since {@link #sweepWaiting} last removed expired requests. */
    private int expiredCount;

    /**
     * The total size of the requests that ended in this iteration of the event loop. It is subtracted from the request
     * queue's byte count in one step, because callers' threads contend for that counter.
     */
    private long releasedBytes;

    public InFlightRequestTracker(NodeSettings settings, NodeState nodeState, RequestQueue queue) {
        this.id = settings.id;
        this.nodeState = nodeState;
        this.queue = queue;
        this.wheel = new DeadlineWheel(Math.max(1, settings.tickNanos / 8));
    }

    /** Starts to track a newly arrived request and its deadline. */
    public void add(NodeRequest<?> request) {
        wheel.add(request);
    }

    /** Returns the queue of waiting proposals and configuration changes, oldest first. */
    public ArrayDeque<NodeRequest.Replicated<?>> waiting() {
        return waiting;
    }

    /** Returns the queue of linearizable reads and leadership transfers that wait for a leader, oldest first. */
    public ArrayDeque<NodeRequest<?>> waitingForLeader() {
        return waitingForLeader;
    }

    /** Stops tracking a request that has ended, so that its size no longer counts towards {@code maxPendingBytes}. */
    public void forget(NodeRequest<?> request) {
        if (wheel.remove(request)) {
            releasedBytes += request.sizeBytes;
        }
    }

    public void fail(NodeRequest<?> request, Failure failure) {
        request.fail(failure);
        forget(request);
    }

    /** Fails a request because this node is not the leader. */
    public void failNotLeader(NodeRequest<?> request, long leader) {
        long other = leader == id ? RawNode.NONE : leader;
        fail(
                request,
                new Failure(
                        Failure.Kind.NOT_LEADER,
                        other,
                        other == RawNode.NONE
                                ? "this node is no longer the leader"
                                : "node " + Long.toUnsignedString(other) + " leads"));
    }

    /** Fails a request because a different entry was committed at its index. */
    public void failLost(NodeRequest.Replicated<?> request) {
        fail(
                request,
                new Failure(
                        Failure.Kind.LOST,
                        nodeState.leader(),
                        "another leader's entry was committed at index " + request.index()));
    }

    /**
     * Fails a request and reports its outcome as unknown, because a leader's snapshot has replaced the log at its
     * index.
     */
    public void failSkipped(NodeRequest.Replicated<?> request) {
        fail(
                request,
                new Failure(
                        Failure.Kind.UNKNOWN,
                        nodeState.leader(),
                        "a snapshot replaced the log, and what it holds at index " + request.index()
                                + " is not known"));
    }

    /**
     * Fails the requests whose deadline has passed. Also subtracts the size of all finished requests from the request
     * queue's byte count. Called at the end of each iteration of the event loop.
     */
    public void endTurn(long nowNanos) {
        wheel.expire(nowNanos, expire);
        sweepWaiting();
        if (releasedBytes > 0) {
            queue.release(releasedBytes);
            releasedBytes = 0;
        }
    }

    /**
     * Returns how long the event loop may sleep before it must check for expired requests. The result is at most
     * {@code maxNanos}.
     */
    public long restNanos(long nowNanos, long maxNanos) {
        return wheel.restNanos(nowNanos, maxNanos);
    }

    private void expire(NodeRequest<?> request) {
        expiredCount++;
        boolean inLog = request instanceof NodeRequest.Replicated<?> replicated && replicated.index() > 0;
        Failure failure;
        if (inLog) {
            failure = nodeState.isLeader()
                    ? RequestFailureFactory.of(
                            Failure.Kind.TIMED_OUT, "the deadline passed before the entry was applied")
                    : new Failure(
                            Failure.Kind.UNKNOWN,
                            nodeState.leader(),
                            "leadership was lost, so the entry's outcome is unknown");
        } else if (request.needsLeader() && !nodeState.knowsLeader()) {
            failure = RequestFailureFactory.of(Failure.Kind.NO_LEADER, "no leader was known before the deadline");
        } else {
            failure = new Failure(
                    Failure.Kind.OVERLOADED, nodeState.leader(), "the deadline passed before a response arrived");
        }
        request.failAndRelease(failure);
        forget(request);
    }

    /**
     * Removes expired requests from {@code waiting} and {@code waitingForLeader}, where they would pile up while there
     * is no leader. Scans these queues only if the number of timeouts since the last scan exceeds half their length.
     */
    private void sweepWaiting() {
        if (expiredCount > (waiting.size() + waitingForLeader.size()) / 2) {
            expiredCount = 0;
            waiting.removeIf(request -> !request.isOpen());
            waitingForLeader.removeIf(request -> !request.isOpen());
        }
    }

    /**
     * Fails all requests because the node has stopped. A request that is already in the log has an unknown outcome,
     * since other nodes may still commit it.
     */
    public void failAll(Failure stopped) {
        Failure unknown = RequestFailureFactory.of(
                Failure.Kind.UNKNOWN, stopped.text() + "; the entry was not applied here before");
        wheel.forEach(request -> {
            boolean inLog = request instanceof NodeRequest.Replicated<?> replicated && replicated.index() > 0;
            fail(request, inLog ? unknown : stopped);
        });
        waiting.clear();
    }
}
