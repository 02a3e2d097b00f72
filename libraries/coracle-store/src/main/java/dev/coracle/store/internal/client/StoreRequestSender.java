package dev.coracle.store.internal.client;

import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.RequestObserver;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.wire.Wire;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates requests and sends them to the cluster. Retries them while the store is starting or after a session has
 * expired, and converts refusals to {@link StoreException}s. Thread-safe.
 */
public final class StoreRequestSender {
    private static final Logger LOG = LoggerFactory.getLogger(StoreLogging.NAME);

    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final StoreConnection cluster;
    private final StoreCallbackScheduler scheduler;
    private final Duration timeout;
    private final ClientSessionPool sessions;
    private final PendingRequestQuota quota;
    private final LongPollSender polls;
    private final StoreCallTracer traces;
    private final AtomicLong nextWarningNanos;
    private volatile boolean closed;

    public StoreRequestSender(
            StoreConnection cluster,
            StoreCallbackScheduler scheduler,
            Duration timeout,
            @Nullable RequestObserver observer) {
        traces = new StoreCallTracer(observer, scheduler);
        this.cluster = cluster;
        this.scheduler = scheduler;
        this.timeout = timeout;
        quota = new PendingRequestQuota(scheduler.heap());
        sessions = new ClientSessionPool(cluster, scheduler, timeout);
        polls = new LongPollSender(cluster, scheduler, this::hasStopped, this::warnOfRetry);
        nextWarningNanos = new AtomicLong(scheduler.nanoTime());
    }

    public Duration timeout() {
        return timeout;
    }

    /** Returns the scheduler on which callers run their callbacks after a request completes. */
    public StoreCallbackScheduler scheduler() {
        return scheduler;
    }

    /**
     * Proposes a command in a client session. The session retries the command as needed, and ensures that it is applied
     * at most once.
     */
    public CompletableFuture<StoreResponse> once(Request.Command command, Duration limit) {
        return Receiver.toFuture(receiver -> once(command, limit, receiver));
    }

    void once(Request.Command command, Duration limit, Receiver<StoreResponse> receiver) {
        new Call(call -> call.proposeInSession(command), limit, receiver).send(command);
    }

    /** Proposes a command without a session. An unknown outcome is reported to the caller. */
    public CompletableFuture<StoreResponse> propose(Request.Command command, Duration limit) {
        Sender sender = call -> cluster.propose(command, call.timeLeft());
        return Receiver.toFuture(receiver -> new Call(sender, limit, receiver).send(command));
    }

    /**
     * Proposes an idempotent command, such as a lease renewal. It needs no session, and is resent if the leader
     * changes.
     */
    public CompletableFuture<StoreResponse> repeat(Request.Command command, Duration limit) {
        Sender sender = call -> IdempotentCommandResender.send(cluster, scheduler, command, call.timeLeft());
        return Receiver.toFuture(receiver -> new Call(sender, limit, receiver).send(command));
    }

    public CompletableFuture<StoreResponse> ask(Request.Question question) {
        return Receiver.toFuture(receiver -> ask(question, Consistency.LINEARIZABLE, receiver));
    }

    void ask(Request.Question question, Consistency consistency, Receiver<StoreResponse> receiver) {
        new Call(call -> cluster.ask(question, consistency, call.timeLeft()), timeout, receiver).send(question);
    }

    /**
     * Runs a query that does not count toward this process's limit on pending requests. Use it only for the few reads
     * that verify that this process still holds its locks.
     */
    public CompletableFuture<StoreResponse> check(Request.Question question, Duration limit) {
        Sender sender = call -> cluster.ask(question, Consistency.LINEARIZABLE, call.timeLeft());
        return Receiver.toFuture(receiver -> new Call(sender, limit, receiver).begin());
    }

    public StoreCallTracer traces() {
        return traces;
    }

    public LongPollSender polls() {
        return polls;
    }

    /**
     * Schedules {@code again} after a short backoff if the failure is temporary. Returns true if it was scheduled. If
     * {@code again} throws, it is run again.
     */
    public boolean maybeRetry(Throwable failure, Runnable again) {
        boolean worthIt = !hasStopped() && StoreExceptionFactory.isTemporary(failure);
        if (worthIt) {
            warnOfRetry(failure);
            scheduler.schedule(again, PAUSE_NANOS);
        }
        return worthIt;
    }

    /** Logs a retry, since the application has no other way to learn why a lock or a watch makes no progress. */
    private void warnOfRetry(Throwable failure) {
        maybeWarn("a lock or a watch is retrying: "
                + StoreExceptionFactory.cause(failure).getMessage());
    }

    /** Logs a warning, unless one was logged in the last ten seconds. */
    public void maybeWarn(String text) {
        long dueNanos = nextWarningNanos.get();
        long nowNanos = scheduler.nanoTime();
        if (nowNanos - dueNanos >= 0 && nextWarningNanos.compareAndSet(dueNanos, nowNanos + WARNING_NANOS)) {
            LOG.warn("{}", text);
        }
    }

    public boolean hasStopped() {
        return closed || cluster.hasStopped();
    }

    /** Refuses further requests, and closes the sessions. */
    public CompletableFuture<?> close() {
        closed = true;
        return sessions.close();
    }

    /** Sends one attempt of a request. */
    private interface Sender {
        CompletableFuture<StoreResponse> send(Call call);
    }

    /** One request, from its first attempt to its outcome. Its steps run one at a time. */
    private final class Call {
        private final Duration limit;
        private final Receiver<StoreResponse> receiver;
        private final Sender sender;
        private long deadlineNanos;

        /** The request, if it counts toward this process's limits, and otherwise null. */
        private @Nullable Request limited;

        /** The session in which the current attempt has a place, or null. */
        private ClientSessionPool.@Nullable Slot slot;

        /** This request's share of the quota in bytes, or -1 if it holds none. */
        private int shareBytes = -1;

        Call(Sender sender, Duration limit, Receiver<StoreResponse> receiver) {
            this.sender = sender;
            this.limit = limit;
            this.receiver = receiver;
        }

        /** Validates the request, and sends it within this process's limits. Lease renewals are not limited. */
        void send(Request request) {
            try {
                int sizeBytes = Wire.check(request);
                if (!(request instanceof Request.Renew)) {
                    limited = request;
                    quota.take(sizeBytes);
                    shareBytes = sizeBytes;
                }
            } catch (StoreException | RaftException refusal) {
                end(null, refusal);
                return;
            }
            begin();
        }

        void begin() {
            try {
                deadlineNanos = scheduler.nanoTime() + limit.toNanos();
                tryOnce();
            } catch (RuntimeException | Error thrown) {
                abort(thrown);
            }
        }

        private void tryOnce() {
            if (hasStopped()) {
                end(null, StoreExceptionFactory.stopped());
                return;
            }
            CompletableFuture<StoreResponse> reply =
                    limited == null ? sender.send(this) : cluster.pace(limited, () -> sender.send(this));
            if (receiver.runsInline() && reply instanceof RequestPromise<StoreResponse> sent) {
                sent.answerInline();
            }
            // Allow extra time for the response, unless the request has certainly been sent. For example, a client
            // session may have to be opened first.
            long extraNanos = slot != null && slot.isOpen() ? 0 : timeout.toNanos();
            scheduler.whenAnswered(reply, deadlineNanos + extraNanos, this::onAnswer, this::abort);
        }

        Duration timeLeft() {
            return Duration.ofNanos(Math.max(1, deadlineNanos - scheduler.nanoTime()));
        }

        CompletableFuture<StoreResponse> proposeInSession(Request.Command command) {
            slot = sessions.take();
            return slot == null
                    ? CompletableFuture.failedFuture(ClientSessionPool.full())
                    : sessions.propose(slot, command, this::timeLeft);
        }

        private void onAnswer(StoreResponse reply, @Nullable Throwable failure) {
            if (slot != null) {
                sessions.release(slot, failure);
                slot = null;
            }
            if (failure != null) {
                onFailure(failure);
            } else if (reply instanceof StoreResponse.Refused refused) {
                end(null, new StoreException(refused.kind(), refused.text()));
            } else {
                end(reply, null);
            }
        }

        private void onFailure(Throwable failure) {
            RaftException raft = RaftException.of(failure);
            boolean expired = raft.kind() == RaftException.Kind.SESSION_EXPIRED
                    && raft.certainty() != RaftException.Certainty.UNKNOWN;
            if (!expired && !StoreErrorMessagePrefix.STARTING.matches(failure)) {
                end(null, StoreExceptionFactory.orFull(raft));
            } else if (deadlineNanos - scheduler.nanoTime() > PAUSE_NANOS) {
                scheduler.schedule(this::tryOnce, expired ? 0 : PAUSE_NANOS, this::abort);
            } else if (expired) {
                end(null, StoreExceptionFactory.retryable(raft.kind(), String.valueOf(raft.getMessage())));
            } else {
                failAsNotStarted();
            }
        }

        /**
         * Fails a request because the store has not started. If the local member is still waiting for other initial
         * members, the error message names them. That message is taken from a status request to the member, which fails for
         * the same reason.
         */
        private void failAsNotStarted() {
            CompletableFuture<?> status = cluster.member()
                    .filter(member -> member.term() == 0)
                    .<CompletableFuture<?>>map(Raft::statusAsync)
                    .orElseGet(() -> CompletableFuture.completedFuture(true));
            scheduler.whenAnswered(
                    status,
                    scheduler.nanoTime() + PAUSE_NANOS,
                    (unused, failure) -> end(
                            null,
                            StoreExceptionFactory.retryable(
                                    RaftException.Kind.NO_LEADER,
                                    failure != null && RaftException.of(failure).kind() == RaftException.Kind.NO_LEADER
                                            ? String.valueOf(
                                                    RaftException.of(failure).getMessage())
                                            : "the store has not started in time, or its heaps cannot hold more concurrent writes; is a"
                                                    + " majority of its members running?")),
                    this::abort);
        }

        /** Fails the request with an unknown outcome, after an unexpected error. */
        private void abort(Throwable thrown) {
            if (slot != null) {
                sessions.drop(slot);
            }
            end(null, RaftException.of(thrown));
        }

        /** Releases the quota first, so that the receiver can use it for its next request. */
        private void end(@Nullable StoreResponse reply, @Nullable Throwable failure) {
            if (shareBytes >= 0) {
                quota.release(shareBytes);
                shareBytes = -1;
            }
            receiver.accept(reply, failure);
        }
    }
}
