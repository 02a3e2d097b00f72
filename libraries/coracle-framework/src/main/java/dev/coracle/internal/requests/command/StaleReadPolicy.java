package dev.coracle.internal.requests.command;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.host.NodeProgress;
import dev.coracle.raft.RawNode;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Leaves stale queries to other members, if there is a leader, while the local replica is blocked or has not caught up
 * since its start. Thread-safe.
 */
final class StaleReadPolicy {
    /** A follower whose state machine does not begin a read within this time counts as blocked. */
    private static final long BLOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final DeferredRaftNodeReference node;
    private final LeaderRequestRouter route;
    private final long electionNanos;

    /** The applied index at which a read last timed out. */
    private volatile long blockedAt = -1;

    /** The time of the first query that found no leader before the replica had caught up. */
    private volatile @Nullable Long leaderlessNanos;

    StaleReadPolicy(DeferredRaftNodeReference node, LeaderRequestRouter route, long electionNanos) {
        this.node = node;
        this.route = route;
        this.electionNanos = electionNanos;
    }

    boolean prefersOthers(RaftNode started) {
        NodeView view = started.view();
        boolean hasCaughtUp = NodeProgress.hasKeptUp(started);
        if (view.leader() != RawNode.NONE) {
            return !hasCaughtUp || (view.applied() == blockedAt && view.commit() > blockedAt);
        } else if (hasCaughtUp) {
            return false;
        }
        // A restarted replica knows no leader until the first heartbeat arrives.
        long nowNanos = route.nanoTime();
        long sinceNanos = Objects.requireNonNullElse(leaderlessNanos, nowNanos);
        leaderlessNanos = sinceNanos;
        return nowNanos - sinceNanos < electionNanos;
    }

    /** Starts a stale read, which fails early if the state machine is blocked and another member leads. */
    void read(long deadlineNanos, Reply<Long> reply) {
        RaftNode started = Objects.requireNonNull(node.get());
        long leader = node.leader();
        long nowNanos = route.nanoTime();
        started.staleRead(
                leader == RawNode.NONE || leader == node.id()
                        ? deadlineNanos
                        : nowNanos + Math.min(BLOCKED_NANOS, deadlineNanos - nowNanos),
                ReplyCallbackFactory.<Long>of(reply::done, failure -> {
                    blockedAt = started.view().applied();
                    reply.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, failure.text()));
                }));
    }
}
