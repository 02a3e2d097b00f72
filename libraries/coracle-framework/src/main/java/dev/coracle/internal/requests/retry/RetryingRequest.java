package dev.coracle.internal.requests.retry;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.LenientResultDecoder;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends one task to the current leader, and retries until the task's deadline. An attempt that is known to have had no
 * effect is always retried, immediately if the leader has changed and otherwise with backoff. An attempt with an
 * unknown outcome is retried only if the task is idempotent.
 *
 * <p>An unfinished request is always in exactly one of three states: it is being processed by the local Raft node, it
 * is on the network, or it is parked on its route until the next retry. The methods {@link #done}, {@link #failed} and
 * {@link #wake} move it to the next state. Every failure reaches the caller through {@link #end}.
 */
public final class RetryingRequest<T extends @Nullable Object>
        implements SessionCommandCallback<T>, RequestDeadlineWatchdog.Request {
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /**
     * The timeout of a forwarded request is reduced by 1/20, so that the leader's response arrives before the caller's
     * deadline.
     */
    private static final int MARGIN_DIVISOR = 20;

    /**
     * How many times a command is retried despite refusals, if an earlier attempt has an unknown outcome. A refusal
     * before the command reaches the log does not reveal whether that earlier attempt was applied. The retries take
     * about two seconds in total.
     */
    private static final int MAX_REFUSALS = 10;

    /** The most by which leaders that are waiting for their tasks can postpone a request's deadline. */
    private static final long MAX_EXTENSION_NANOS = TimeUnit.HOURS.toNanos(1);

    static final String NOT_DECODED = "the result has arrived, but was not decoded in time";

    /** The failure for an error during sending. Preallocated, because the error may be an {@code OutOfMemoryError}. */
    private static final Failure SEND_FAILED = ReplyCallbackFactory.failure(
            Failure.Kind.UNKNOWN, "an error in this process interrupted the sending of the request");

    private final LeaderRequestRouter route;
    private final long number;
    private volatile LeaderTask<T> task;
    private final long firstDeadlineNanos;
    private volatile long deadlineNanos;
    private final Reply<? super T> reply;

    /** Whether the request is waiting for a retry. Guarded by {@code this}. */
    private boolean parked;

    /**
     * Whether the outcome has been reported to the caller. This flag prevents a second report if sending threw an
     * exception but a response still arrives. Guarded by {@code this}.
     */
    private boolean ended;

    private long backoffNanos = INITIAL_BACKOFF_NANOS;

    /** The timeout of one attempt. Unlimited unless {@link LeaderTask#hasTryTimeout}. */
    private long tryTimeoutNanos;

    private long tryDeadlineNanos;
    private int refusals;

    /** The time that was left at the first attempt. */
    private long timeoutNanos;

    private Runnable onAwaitingTasks = () -> {};

    private RequestTraceFactory.@Nullable Started trace;
    private @Nullable Failure lastFailure;

    /**
     * The failure of the most recent attempt that had an unknown outcome, or null if there was none. That attempt may
     * have been applied even if a retry is refused. Only a retry that is committed and then refused when applied rules
     * this out.
     */
    private @Nullable Failure lastUnknown;

    public RetryingRequest(LeaderRequestRouter route, LeaderTask<T> task, long deadlineNanos, Reply<? super T> reply) {
        this.route = route;
        this.number = route.nextAttempt();
        this.task = task;
        this.firstDeadlineNanos = deadlineNanos;
        this.deadlineNanos = deadlineNanos;
        this.reply = reply;
        this.tryTimeoutNanos = task.hasTryTimeout() ? route.firstTryNanos() : Long.MAX_VALUE;
        this.tryDeadlineNanos = deadlineNanos;
    }

    /**
     * Reports each attempt to the request's trace, if the request is traced. Must be called before the first attempt.
     */
    public RetryingRequest<T> tracedBy(PendingRequestTracker.Request<?> request) {
        trace = request.trace;
        return this;
    }

    /** Sets a callback for each response that says that the leader is waiting for its running tasks. */
    public RetryingRequest<T> onAwaitingTasks(Runnable callback) {
        onAwaitingTasks = callback;
        return this;
    }

    /**
     * Records in the trace which leader receives the current attempt. A {@code leader} of 0 means that the leader is
     * unknown.
     */
    public void onLeader(long leader) {
        if (trace != null) {
            trace.onLeader(leader);
        }
    }

    /**
     * Returns this request's sequence number, which is unique within its router and increases with each new request.
     */
    public long number() {
        return number;
    }

    /** Starts an attempt. Does not block. */
    public void begin() {
        begin(deadlineNanos - route.nanoTime());
    }

    /**
     * Starts an attempt like {@link #begin()}, but avoids reading the clock because the caller supplies the remaining
     * time.
     */
    void begin(long leftNanos) {
        timeoutNanos = timeoutNanos == 0 ? leftNanos : timeoutNanos;
        boolean lastTry = tryTimeoutNanos >= leftNanos;
        tryDeadlineNanos = lastTry ? deadlineNanos : deadlineNanos - leftNanos + tryTimeoutNanos;
        if (leftNanos <= 0) {
            expire();
        } else if (route.hasStopped()) {
            failed(route.notRunning());
        } else {
            try {
                if (trace != null && lastFailure != null) {
                    trace.onRetry(lastFailure);
                }
                route.send(this, lastTry ? leftNanos : tryTimeoutNanos);
            } catch (RuntimeException | Error e) {
                // Fail the request before rethrowing. This may be a timer or network thread, whose error handler cannot
                // complete the request.
                end(SEND_FAILED, false);
                throw e;
            }
        }
    }

    /**
     * Returns the timeout to pass to the receiver of a request. It is slightly shorter than {@code leftNanos}, the time
     * for which the sender waits.
     */
    public static long forwardedTimeout(long leftNanos) {
        return Math.max(1, leftNanos - leftNanos / MARGIN_DIVISOR);
    }

    public LeaderTask<T> task() {
        return task;
    }

    /** Returns the overall deadline, which covers all attempts. */
    @Override
    public long deadlineNanos() {
        return deadlineNanos;
    }

    /** Returns whether an earlier attempt may have been applied. */
    public boolean hasUnknownOutcome() {
        return lastUnknown != null;
    }

    /** Returns the deadline of the current attempt. */
    public long tryDeadlineNanos() {
        return tryDeadlineNanos;
    }

    /** Decodes a remote member's response, and completes or retries the request accordingly. */
    public void onReply(byte[] bytes, long leader) {
        decode(bytes, leader, null);
    }

    private void decode(byte[] bytes, long leader, @Nullable CodecSchema written) {
        LeaderTaskCodec.Response<T> response;
        route.overruns().enter(this);
        try {
            response = LeaderTaskCodec.read(bytes, task, written);
        } catch (Throwable e) {
            // Decoding failed. Fail the request even if the codec threw an Error, because the request would otherwise
            // never complete.
            if (route.overruns().exit(this)) {
                String reason = " cannot be decoded: " + ApplicationCodeInvoker.describe(e);
                Failure failure = LeaderTaskCodec.isSuccess(bytes)
                        ? new Failure(
                                Failure.Kind.RESULT_GONE, leader, "the request succeeded, but its result" + reason)
                        : new Failure(Failure.Kind.UNKNOWN, leader, "the response" + reason);
                if (written == null && LenientResultDecoder.needsShape(e)) {
                    decodeWithShape(bytes, failure);
                } else {
                    end(failure, false);
                }
            }
            return;
        }
        if (!route.overruns().exit(this)) {
            return;
        }
        Failure failure = response.failure();
        if (failure == null) {
            done(response.result());
        } else if (response.refusedByLog()) {
            refusedByLog(failure);
        } else {
            failed(failure);
        }
    }

    /**
     * Fetches the schema of the leader's results, and decodes the response again with that schema. The schema is not
     * cached, because the leader may be redeployed with different types at any time.
     */
    private void decodeWithShape(byte[] bytes, Failure otherwise) {
        Reply<CodecSchema> again = ReplyCallbackFactory.of(
                shape -> decode(bytes, otherwise.leader(), shape), failure -> end(otherwise, false));
        new RetryingRequest<>(route, new FetchResultSchemaTask(Codec.bytes()), deadlineNanos, again).begin();
    }

    /**
     * Returns a callback that completes this request. Until the callback is invoked, a watchdog enforces the request's
     * deadline, which protects against a result codec that hangs. If the callback is invoked after the deadline, it
     * does nothing.
     */
    public Reply<T> watched() {
        route.overruns().enter(this);
        return ReplyCallbackFactory.<T>of(
                result -> {
                    if (route.overruns().exit(this)) {
                        done(result);
                    }
                },
                failure -> {
                    if (route.overruns().exit(this)) {
                        failed(failure);
                    }
                });
    }

    @Override
    public void overran() {
        end(ReplyCallbackFactory.failure(Failure.Kind.TIMED_OUT, NOT_DECODED), false);
    }

    @Override
    public void done(T result) {
        if (maybeEnd()) {
            reply.done(result);
        }
    }

    /** Marks the request as ended. Returns true only for the first caller. */
    private synchronized boolean maybeEnd() {
        boolean first = !ended;
        ended = true;
        return first;
    }

    private synchronized boolean hasEnded() {
        return ended;
    }

    @Override
    public void refusedByLog(Failure refusal) {
        end(refusal, true);
    }

    @Override
    public void failed(Failure failure) {
        LeaderTask<T> substitute = task.substituteAfter(failure);
        if (substitute != null && !hasEnded()) {
            task = substitute;
            lastFailure = failure;
            route.park(this, 0);
            return;
        }
        if (hasEnded() || !mayRetry(failure)) {
            end(failure, false);
            return;
        }
        if (failure.certainty() == Failure.Certainty.UNKNOWN) {
            if (task.hasTryTimeout() && lastUnknown != null && lastUnknown.leader() != failure.leader()) {
                // The leader has changed, so reset the timeout that grew while the previous leader was slow.
                tryTimeoutNanos = route.firstTryNanos();
            }
            lastUnknown = failure;
            // Double the timeout for the next attempt. The leader may just be slow, and frequent retries would slow it
            // further.
            tryTimeoutNanos = tryTimeoutNanos > Long.MAX_VALUE / 2 ? Long.MAX_VALUE : 2 * tryTimeoutNanos;
        }
        lastFailure = failure;
        if (failure.reason() == Reason.AWAITS_TASKS && deadlineNanos - firstDeadlineNanos < MAX_EXTENSION_NANOS) {
            // A planned handover's timeout begins only when the leader's tasks have finished.
            deadlineNanos = route.nanoTime() + backoffNanos + timeoutNanos;
            onAwaitingTasks.run();
        }
        long leftNanos = deadlineNanos - route.nanoTime();
        long delayNanos = Math.min(backoffNanos, Math.max(0, leftNanos));
        backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
        // Skip the backoff if the new leader is already known.
        boolean redirected = failure.kind() == Failure.Kind.NOT_LEADER
                && failure.leader() != RawNode.NONE
                && route.knowsLeader(failure.leader())
                && backoffNanos <= 4 * INITIAL_BACKOFF_NANOS;

        route.park(this, redirected ? 0 : delayNanos);
    }

    /** Fails the request without retrying, unlike {@link #failed}. */
    public void giveUp(Failure failure) {
        end(failure, false);
    }

    private boolean mayRetry(Failure failure) {
        return switch (failure.kind()) {
            case NOT_LEADER, NO_LEADER, TRANSFERRING, CHANGE_PENDING, LOST -> true;
            // Retry if a remote node has stopped, but not if the local member or client has.
            case STOPPED -> !route.hasStopped();
            case UNKNOWN, TIMED_OUT -> task.isIdempotent() && !route.hasStopped();
            // These failures are normally final. Retry only if an earlier attempt has an unknown outcome that a retry
            // can resolve, or if this attempt's own timeout has expired.
            case OVERLOADED, NO_SPACE -> lastUnknown != null || (task.hasTryTimeout() && hasTryEnded());
            // Retry a refused command only if an earlier attempt has an unknown outcome. The refusal may be temporary,
            // and a retry that reaches the log reveals whether the earlier attempt was applied. Never retry a refused
            // query or query-like call, because it may have been refused for hanging or crashing a leader.
            case COMMAND_REFUSED ->
                lastUnknown != null && !task.isReadOnly() && !task.isRepeatedAsQuery() && ++refusals <= MAX_REFUSALS;
            case TOO_LARGE, REFUSED_CONFIG, REFUSED_TRANSFER, SNAPSHOT_FAILED -> false;
            case SESSION_EXPIRED, SESSION_IN_DOUBT, RESULT_GONE -> false;
        };
    }

    private boolean hasTryEnded() {
        return route.nanoTime() - tryDeadlineNanos >= 0;
    }

    /**
     * Marks the request as waiting for a retry. From now on, the first call to {@link #wake} retries it, or the first
     * call to {@link #stop} fails it.
     */
    synchronized void markParked() {
        parked = true;
    }

    /**
     * Ends the wait for a retry, and returns whether the request was waiting. If several threads call this
     * concurrently, exactly one gets true. That thread must retry or fail the request.
     */
    private synchronized boolean maybeClaim() {
        boolean claimed = parked;
        parked = false;
        return claimed;
    }

    /** Retries the request now. Does nothing if the request is no longer waiting for a retry. */
    void wake() {
        if (maybeClaim()) {
            route.unpark(this);
            begin();
        }
    }

    /** Fails the request if it is waiting for a retry. */
    public void stop(Failure failure) {
        if (maybeClaim()) {
            route.unpark(this);
            end(failure, false);
        }
    }

    private void expire() {
        Failure failure = lastFailure;
        if (failure == null) {
            failure = ReplyCallbackFactory.failure(
                    Failure.Kind.NO_LEADER, "the deadline passed before the request was sent");
        } else if (failure.kind() == Failure.Kind.NOT_LEADER) {
            failure = new Failure(
                    Failure.Kind.NO_LEADER, failure.leader(), "no leader was found in time: " + failure.text());
        }
        end(failure, false);
    }

    /**
     * Fails the request with the last attempt's failure. If an earlier attempt may have been applied, reports an
     * unknown outcome instead.
     */
    private void end(Failure failure, boolean refusedByLog) {
        if (!maybeEnd()) {
            return;
        }
        Failure earlier = lastUnknown;
        boolean refusedQuery = task.isReadOnly() && failure.certainty() == Failure.Certainty.NOT_DONE;
        if (refusedByLog) {
            SessionCommandCallback.refuse(reply, failure);
        } else if (earlier == null || refusedQuery || failure.certainty() == Failure.Certainty.UNKNOWN) {
            reply.failed(failure);
        } else if (failure.kind() == Failure.Kind.SESSION_EXPIRED) {
            reply.failed(new Failure(Failure.Kind.SESSION_IN_DOUBT, failure.leader(), failure.text()));
        } else {
            String later = failure.text().equals(earlier.text()) ? "" : "; a later attempt failed: " + failure.text();
            Reason reason = earlier.reason() == Reason.NONE ? failure.reason() : earlier.reason();
            reply.failed(new Failure(earlier.kind(), earlier.leader(), earlier.text() + later, reason));
        }
    }
}
