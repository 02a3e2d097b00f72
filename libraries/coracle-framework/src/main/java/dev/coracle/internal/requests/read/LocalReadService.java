package dev.coracle.internal.requests.read;

import dev.coracle.Consistency;
import dev.coracle.Member;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.command.UnfinishedReads;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's reads on the local member's state machine. Also implements the methods that use a read in
 * order to wait for something, such as for a leader to be elected. Thread-safe.
 */
public final class LocalReadService<S> {
    /**
     * Starts a read with a particular consistency level on the Raft node. The node completes the callback once the
     * state machine may be read.
     */
    private interface ReadRequest {
        void start(RaftNode node, long deadlineNanos, Reply<Long> reply);
    }

    private final S machine;
    private final RecordCodecScope.Listener records;
    private final DeferredRaftNodeReference node;
    private final PendingRequestTracker requests;
    private final MembershipAndLeaderTracker view;
    private final Caller caller;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;
    private final UnfinishedReads unfinished;

    public LocalReadService(
            S machine,
            RecordCodecScope.Listener records,
            DeferredRaftNodeReference node,
            PendingRequestTracker requests,
            MembershipAndLeaderTracker view,
            Caller caller,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.machine = machine;
        this.records = records;
        this.node = node;
        this.requests = requests;
        this.view = view;
        this.caller = caller;
        this.timer = timer;
        this.timing = timing;
        unfinished = new UnfinishedReads(requests.route());
    }

    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query, Duration timeout) {
        return read(query, timeout, requestFor(consistency));
    }

    /** Starts a read on the state machine's thread. The application finishes it on another thread. */
    public <T extends @Nullable Object> CompletableFuture<T> readAsync(
            Consistency consistency, Function<? super S, ? extends CompletionStage<T>> query, Duration timeout) {
        ReadRequest request = requestFor(consistency);
        long deadlineNanos = requests.deadline(timeout);
        RequestPromise<T> promise = requests.newPromise();
        PendingRequestTracker.Request<T> pending = requests.newRead(promise, 0);
        if (pending.tryAdmit()) {
            start(
                    request,
                    deadlineNanos,
                    new LocalRead<S, CompletableFuture<T>>(
                            machine,
                            view,
                            observed(state -> query.apply(state).toCompletableFuture()),
                            deadlineNanos,
                            requests.route().overruns(),
                            pending,
                            result -> await(result, deadlineNanos, pending)));
        }
        return promise;
    }

    private <T extends @Nullable Object> void await(
            CompletableFuture<T> result, long deadlineNanos, PendingRequestTracker.Request<T> pending) {
        Reply<T> reply =
                ReplyCallbackFactory.<T>of(pending::done, failure -> pending.readFailed(failure, deadlineNanos));
        unfinished.add(result, deadlineNanos, reply, thrown -> {
            if (unfinished.isOver(deadlineNanos)) {
                reply.failed(unfinished.expiry());
            } else {
                pending.threw(new ApplicationCodeInvoker.FailedException(thrown));
            }
        });
    }

    private <T extends @Nullable Object> Function<S, T> observed(Function<? super S, ? extends T> query) {
        return state -> RecordCodecScope.<T, RuntimeException>call(records, () -> query.apply(state));
    }

    private ReadRequest requestFor(Consistency consistency) {
        return switch (consistency) {
            case LINEARIZABLE -> RaftNode::read;
            case LEASE -> RaftNode::leaseRead;
            case STALE -> this::staleRead;
        };
    }

    /** Starts a stale read once this member has joined and has replayed its log. */
    private void staleRead(RaftNode running, long deadlineNanos, Reply<Long> reply) {
        long leftNanos = deadlineNanos - timing.nanoTime();
        if (node.hasStopped()) {
            reply.failed(node.notRunning());
        } else if (view.servesStaleReads()) {
            running.staleRead(deadlineNanos, reply);
        } else if (leftNanos <= 0) {
            reply.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.TIMED_OUT, "the member is still joining or replaying its log"));
        } else {
            timer.schedule(() -> staleRead(running, deadlineNanos, reply), Math.min(leftNanos, timing.tickNanos()));
        }
    }

    public <T extends @Nullable Object> CompletableFuture<T> readAt(
            long index, Function<? super S, ? extends T> query) {
        return read(
                query,
                requests.timeout(),
                (running, deadlineNanos, reply) -> running.readAt(index, deadlineNanos, reply));
    }

    private <T extends @Nullable Object> CompletableFuture<T> read(
            Function<? super S, ? extends T> query, Duration timeout, ReadRequest request) {
        long deadlineNanos = requests.deadline(timeout);
        RequestPromise<T> promise = requests.newPromise();
        PendingRequestTracker.Request<T> pending = requests.newRead(promise, 0);
        if (pending.tryAdmit()) {
            start(
                    request,
                    deadlineNanos,
                    new LocalRead<S, T>(
                            machine,
                            view,
                            observed(query),
                            deadlineNanos,
                            requests.route().overruns(),
                            pending,
                            pending::done));
        }
        return promise;
    }

    /**
     * Starts a read. If the Raft node is not running yet, waits for it until the deadline. That can happen on one of
     * the cluster's initial members, which starts its node only after the other initial members have confirmed its ID.
     */
    private void start(ReadRequest request, long deadlineNanos, Reply<Long> reply) {
        RaftNode running = node.get();
        if (running != null) {
            request.start(running, deadlineNanos, reply);
            return;
        }
        long leftNanos = deadlineNanos - timing.nanoTime();
        if (leftNanos <= 0 || node.hasStopped()) {
            reply.failed(node.notRunning());
        } else {
            timer.schedule(() -> start(request, deadlineNanos, reply), Math.min(leftNanos, timing.tickNanos()));
        }
    }

    // Suppresses a false warning: the null checker does not know that a Void is always null.
    @SuppressWarnings("NullAway")
    public CompletableFuture<@Nullable Void> awaitAppliedEverywhere(long index) {
        long deadlineNanos = requests.deadline(requests.timeout());
        RequestPromise<@Nullable Void> promise = requests.newPromise();
        PendingRequestTracker.Request<@Nullable Void> pending =
                requests.newRequest(promise, PendingRequestTracker.REQUEST_OVERHEAD_BYTES);
        if (pending.tryAdmit()) {
            new AppliedIndexBarrier(node, view, caller, timing, index, deadlineNanos, new Reply<>() {
                        @Override
                        public void done(VoidResult done) {
                            pending.done(null);
                        }

                        @Override
                        public void failed(Failure failure) {
                            pending.readFailed(failure, deadlineNanos);
                        }
                    })
                    .start();
        }
        return promise;
    }

    public CompletableFuture<Member> awaitLeader() {
        RequestPromise<Member> promise = requests.newPromise();
        awaitLeader(requests.deadline(requests.timeout()), requests.newRequest(promise, 0));
        return promise;
    }

    private void awaitLeader(long deadlineNanos, PendingRequestTracker.Request<Member> pending) {
        Reply<Long> reply = new Reply<>() {
            @Override
            public void done(Long index) {
                Member leader = view.leader(RawNode.NONE);
                if (leader != null) {
                    pending.done(leader);
                } else {
                    failed(ReplyCallbackFactory.failure(
                            Failure.Kind.NO_LEADER, "the leader's address is not known yet"));
                }
            }

            @Override
            public void failed(Failure failure) {
                if (node.hasStopped() || timing.nanoTime() - deadlineNanos >= 0) {
                    pending.readFailed(failure, deadlineNanos);
                    return;
                }
                timer.schedule(() -> awaitLeader(deadlineNanos, pending), timing.tickNanos());
            }
        };
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
        } else {
            running.read(deadlineNanos, reply);
        }
    }
}
