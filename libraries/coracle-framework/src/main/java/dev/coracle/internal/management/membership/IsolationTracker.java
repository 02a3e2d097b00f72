package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.status.WarningClassifier;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Tells whether this member has just been cut off or paused for about the wait of {@code removeLostAfter}. Nothing
 * records who has removed a member, so this is the only sign that a removal was automatic. Thread-safe.
 */
public final class IsolationTracker {
    /** For how many election timeouts a node may still report a leader that it has lost, as after a pause. */
    private static final int STALE_TIMEOUTS = 3;

    private static final int POLLS_PER_TIMEOUT = 2;

    private final DeferredRaftNodeReference node;
    private final World.Worker worker;
    private final MemberTiming timing;
    private final long thresholdNanos;

    /** Whether this member could not find out at its start if it had been removed, and has had no leader since. */
    private boolean mayBeRemoved;

    private long contactNanos;
    private long contactMillis;

    /** How many more polls must find a leader before the last long isolation counts as over. */
    private int pollsToRecover;

    public IsolationTracker(
            DeferredRaftNodeReference node,
            World.Worker worker,
            MemberTiming timing,
            Duration wait,
            boolean mayBeRemoved) {
        this.node = node;
        this.worker = worker;
        this.timing = timing;
        this.mayBeRemoved = mayBeRemoved;
        thresholdNanos = wait.toNanos() - Math.max(STALE_TIMEOUTS * timing.electionNanos(), wait.toNanos() / 20);
        contactNanos = timing.nanoTime();
        contactMillis = timing.clock().timeMillis();
    }

    /** Returns whether a long isolation, or one that began before this member's start, lasts or has just ended. */
    synchronized boolean wasIsolated() {
        return pollsToRecover > 0 || isContactOld() || (mayBeRemoved && node.leader() == RawNode.NONE);
    }

    private boolean isContactOld() {
        // Also check the wall clock, because the monotonic clock stops while a machine is suspended.
        return timing.nanoTime() - contactNanos >= thresholdNanos
                || TimeUnit.MILLISECONDS.toNanos(timing.clock().timeMillis() - contactMillis) >= thresholdNanos;
    }

    /** Polls the node until the worker is closed. */
    public void poll() {
        RaftNode running = node.get();
        if (running != null) {
            running.status(timing.requestDeadlineNanos(), ReplyCallbackFactory.of(this::onStatus, failure -> {}));
        }
        worker.schedule(this::poll, timing.electionNanos() / POLLS_PER_TIMEOUT);
    }

    private synchronized void onStatus(NodeStatus status) {
        if (status.raft().softState().leader() == RawNode.NONE
                || WarningClassifier.hearsNoLeader(status.unreadyReason())) {
            return;
        }
        pollsToRecover = isContactOld() ? STALE_TIMEOUTS * POLLS_PER_TIMEOUT + 1 : Math.max(0, pollsToRecover - 1);
        mayBeRemoved = false;
        contactNanos = timing.nanoTime();
        contactMillis = timing.clock().timeMillis();
    }
}
