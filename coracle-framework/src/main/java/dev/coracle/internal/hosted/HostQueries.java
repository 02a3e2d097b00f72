package dev.coracle.internal.hosted;

import dev.coracle.Caller;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.command.LostQueries;
import dev.coracle.internal.command.QueryTask;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.OverrunWatchdog;
import dev.coracle.internal.request.RemoteReply;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.request.TaskCalls;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.node.Failure;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends the queries of a host's own client to one group's replicas. Thread-safe.
 *
 * <p>A query that hangs must not reach one leader after the other. So none is relayed, and time alone ends no try. Instead, the
 * replica that has an overdue query is asked whether it still leads or runs that query.
 */
final class HostQueries {
    /** A replica, here or on the host at {@code address}, and the means to call it. */
    record Target(long host, String address, long clusterId, Caller caller) {}

    private final Route route;
    private final Executor elsewhere;

    /** After this time a query is overdue. A replica has as long again to answer the question. */
    private final long patienceNanos;

    private final LostQueries lost = new LostQueries(true);

    /** The last question to each host. All its overdue queries share one. */
    private final Map<Long, CompletableFuture<MemberList>> asked = new ConcurrentHashMap<>();

    private volatile long namedLeader;

    HostQueries(Route route, Executor elsewhere, long patienceNanos) {
        this.route = route;
        this.elsewhere = elsewhere;
        this.patienceNanos = patienceNanos;
    }

    /** The host that leads according to the last try, or 0. */
    long namedLeader() {
        return namedLeader;
    }

    void send(Attempt<?> attempt, QueryTask<?> query, Target target, long leftNanos) {
        Call call = new Call(attempt, query, target);
        call.watch();
        call.expect(TaskCalls.send(target.caller, target.clusterId, target.address, query, false, leftNanos));
    }

    private CompletableFuture<MemberList> ask(Target target) {
        CompletableFuture<MemberList> answer = asked.get(target.host);
        if (answer == null || answer.isDone()) {
            answer = Calls.members(target.caller, target.clusterId, target.address, Duration.ofNanos(patienceNanos));
            asked.put(target.host, answer);
        }
        return answer;
    }

    /** One try. */
    private final class Call extends RemoteReply implements OverrunWatchdog.Request {
        private final Attempt<?> attempt;
        private final QueryTask<?> query;
        private final Target target;
        private final AtomicBoolean ended = new AtomicBoolean();
        private volatile long dueNanos;

        Call(Attempt<?> attempt, QueryTask<?> query, Target target) {
            super(elsewhere);
            this.attempt = attempt;
            this.query = query;
            this.target = target;
        }

        void watch() {
            long nowNanos = route.nanoTime();
            dueNanos = nowNanos + Math.min(patienceNanos, attempt.deadlineNanos() - nowNanos);
            route.overruns().enter(this);
        }

        @Override
        public long deadlineNanos() {
            return dueNanos;
        }

        @Override
        public void overran() {
            if (route.hasStopped() || route.nanoTime() - attempt.deadlineNanos() >= 0) {
                timeOut(false);
            } else if (!ended.get()) {
                watch();
                var unused = ask(target).whenComplete(this::onAnswer);
            }
        }

        private void onAnswer(@Nullable MemberList list, @Nullable Throwable error) {
            if (list == null) {
                timeOut(true);
            } else if (ReplicaRow.hostOf(list.leader()) != target.host && !query.isSlowAt(list)) {
                timeOut(false);
            }
        }

        private void timeOut(boolean silent) {
            String text = "the replica on " + Ids.nameOf(target.host) + " did not answer in time";
            fail(new Failure(Failure.Kind.TIMED_OUT, target.host, text), silent);
        }

        @Override
        protected void onReply(byte[] reply) {
            if (!maybeEnd()) {
                return;
            }
            Failure failure = TaskCodec.failureIn(reply);
            if (failure == null) {
                namedLeader = target.host;
            } else {
                namedLeader = failure.kind() == Failure.Kind.NOT_LEADER ? ReplicaRow.hostOf(failure.leader()) : 0;
            }
            attempt.onReply(reply, target.host);
        }

        @Override
        protected void onError(Throwable error) {
            Failure failure = Calls.leaderFailure(error, target.host);
            fail(failure, failure.kind() == Failure.Kind.UNKNOWN);
        }

        private void fail(Failure failure, boolean isLost) {
            if (!maybeEnd()) {
                return;
            }
            namedLeader = 0;
            if (isLost) {
                lost.onLost(attempt, target.host, failure);
            } else {
                attempt.failed(failure);
            }
        }

        /** Returns true to only one caller, who reports the outcome. */
        private boolean maybeEnd() {
            route.overruns().exit(this);
            return ended.compareAndSet(false, true);
        }
    }
}
