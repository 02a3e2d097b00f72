package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the member that serves a client's stale queries. That is the replica in this process, if there is one.
 * Otherwise, the client stays with a random member while that member keeps up with a leader, but only for a few
 * minutes, so that a restarted member gets clients again. If every member declines, a query goes to the leader as a
 * linearizable one. Thread-safe.
 */
final class StaleReadLocator implements LeaderLocator {
    /** How long a choice lasts before it is reviewed. */
    private static final long REVIEW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The interval between lookups of the members while the chosen one keeps up. */
    private static final long REFRESH_NANOS = MonitoredPeer.REFRESH_TICKS * MonitoredPeer.TICK_NANOS;

    /** How long a member is avoided after it has declined a query. */
    private static final long DECLINED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The bounds of the random time after which a client leaves a healthy member. */
    private static final long MIN_STAY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long MAX_STAY_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final LeaderLocator leaders;
    private final RequestClockAndTimeouts sender;
    private volatile @Nullable Choice current;
    private volatile long refreshedNanos;

    StaleReadLocator(LeaderLocator leaders, RequestClockAndTimeouts sender) {
        this.leaders = leaders;
        this.sender = sender;
        refreshedNanos = sender.clock().nanoTime();
    }

    @Override
    public boolean knowsLeader(long expected) {
        return leaders.knowsLeader(expected);
    }

    @Override
    public @Nullable RequestDestination locate(RetryingRequest<?> attempt, long nowNanos) {
        Choice last = current;
        boolean isUsable = last != null && isUsable(last.target, nowNanos);
        // A request for a schema must reach the member that serves the queries, so it never triggers a review.
        if (last != null
                && isUsable
                && (nowNanos - last.sinceNanos < REVIEW_NANOS
                        || !attempt.task().rpc().isQuery())) {
            return last;
        }
        List<RequestTargetMember> replicas = leaders.replicas();
        Choice usable = last != null && isUsable && replicas.contains(last.target) ? last : null;
        if (nowNanos - refreshedNanos >= (usable != null && usable.keepsUp ? REFRESH_NANOS : REVIEW_NANOS)) {
            refreshedNanos = nowNanos;
            leaders.refresh();
        }
        RequestTargetMember target = choose(replicas, usable, nowNanos);
        if (target != null) {
            long leaveNanos = usable != null && usable.target.equals(target)
                    ? usable.leaveNanos
                    : nowNanos + new SplittableRandom(nowNanos).split().nextLong(MIN_STAY_NANOS, MAX_STAY_NANOS);
            Choice next = new Choice(target, nowNanos, leaveNanos);
            current = next;
            return next;
        } else if (replicas.stream().anyMatch(replica -> isCandidate(replica, nowNanos))) {
            attempt.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "no member has responded yet"));
            return null;
        }
        return leaders.locate(attempt, nowNanos);
    }

    private static @Nullable RequestTargetMember choose(
            List<RequestTargetMember> replicas, @Nullable Choice last, long nowNanos) {
        for (RequestTargetMember replica : replicas) {
            if (replica.peer.isLocal() && isUsable(replica, nowNanos)) {
                return replica;
            }
        }
        if (last != null && last.keepsUp) {
            if (nowNanos - last.leaveNanos < 0) {
                return last.target;
            }
            // Never exchange a healthy member for an isolated one, whose state may be much older.
            replicas = replicas.stream()
                    .filter(replica -> isUsable(replica, nowNanos) && reportsLeader(replica))
                    .toList();
        }
        RequestTargetMember previous = last == null ? null : last.target;
        List<RequestTargetMember> others = replicas.stream()
                .filter(replica -> !replica.equals(previous) && isUsable(replica, nowNanos))
                .toList();
        return others.isEmpty() ? previous : others.get(new SplittableRandom(nowNanos).nextInt(others.size()));
    }

    private static boolean reportsLeader(RequestTargetMember replica) {
        RequestTargetMember.Report ping = replica.peer.root().report;
        return ping != null && ping.list().leader() != RawNode.NONE;
    }

    private static boolean isCandidate(RequestTargetMember replica, long nowNanos) {
        return nowNanos - replica.avoidedUntilNanos >= 0 && replica.peer.isUp(nowNanos);
    }

    /** Requires a first response, because a query that is sent to an unresponsive member cannot be retried. */
    private static boolean isUsable(RequestTargetMember replica, long nowNanos) {
        return isCandidate(replica, nowNanos)
                && (replica.peer.isLocal() || replica.peer.heard().isDone());
    }

    private final class Choice implements RequestDestination {
        final RequestTargetMember target;
        final long sinceNanos;
        final long leaveNanos;

        /** Whether the member's last response named a leader with which it keeps up. */
        volatile boolean keepsUp;

        Choice(RequestTargetMember target, long sinceNanos, long leaveNanos) {
            this.target = target;
            this.sinceNanos = sinceNanos;
            this.leaveNanos = leaveNanos;
        }

        @Override
        public RequestTargetMember target() {
            return target;
        }

        @Override
        public boolean servesOwnState() {
            return true;
        }

        @Override
        public long leader() {
            return RawNode.NONE;
        }

        @Override
        public boolean relays() {
            return false;
        }

        @Override
        public boolean isCurrent() {
            return !target.peer.isDown();
        }

        @Override
        public boolean isReplaced() {
            return false;
        }

        @Override
        public boolean leads(MemberList reply) {
            return true;
        }

        @Override
        public void onSuccess(long leader) {
            // Write only on a change, to avoid cache-line invalidation.
            if (keepsUp != (leader != RawNode.NONE)) {
                keepsUp = leader != RawNode.NONE;
            }
        }

        @Override
        public void onRefusal(Failure failure) {
            target.avoidedUntilNanos = sender.clock().nanoTime() + DECLINED_NANOS;
        }
    }
}
