package dev.coracle.internal.command;

import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.local.DeferredRaftNodeReference;
import dev.coracle.internal.request.LeaderRequestRouter;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends stale queries to the leader, if there is one, while the local replica is blocked or has not caught up since its
 * start. Thread-safe.
 */
final class StaleReadPolicy {
    /** A follower whose state machine does not begin a read within this time counts as blocked. */
    private static final long BLOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final DeferredRaftNodeReference node;
    private final LeaderRequestRouter route;
    private final long electionNanos;
    private final AtomicBoolean hasKnownLeader = new AtomicBoolean();
    private volatile boolean hasCaughtUp;

    /** The applied index at which a read last timed out. */
    private volatile long blockedAt = -1;

    /** The time of the first query that found no leader before the replica had caught up. */
    private volatile @Nullable Long leaderlessNanos;

    StaleReadPolicy(DeferredRaftNodeReference node, LeaderRequestRouter route, long electionNanos) {
        this.node = node;
        this.route = route;
        this.electionNanos = electionNanos;
    }

    void onLeaderKnown() {
        if (!hasKnownLeader.getAndSet(true)) {
            route.schedule(this::awaitCatchUp, 0);
        }
    }

    private void awaitCatchUp() {
        Runnable retry = () -> route.schedule(this::awaitCatchUp, BLOCKED_NANOS);
        RaftNode started = node.get();
        if (route.hasStopped()) {
            return;
        } else if (started == null) {
            retry.run();
            return;
        }
        started.read(
                route.nanoTime() + 10 * electionNanos,
                ReplyCallbackFactory.of(index -> hasCaughtUp = true, failure -> retry.run()));
    }

    boolean prefersLeader(NodeView view) {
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
