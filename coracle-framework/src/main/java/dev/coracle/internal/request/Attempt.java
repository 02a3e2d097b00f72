package dev.coracle.internal.request;

import dev.coracle.Codec;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.records.Results;
import dev.coracle.internal.records.Shape;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends one task to the current leader, and retries until its deadline. A try that certainly had no effect is retried:
 * immediately if the leader changes, otherwise with backoff. An unknown outcome is reported to the caller, unless the
 * request is idempotent.
 *
 * <p>An unfinished attempt is always in exactly one place: in the node, on the network, or parked on its route. It
 * leaves through {@link #done}, {@link #failed} or {@link #wake}. Every failure reaches the caller through
 * {@link #end}.
 */
public final class Attempt<T extends @Nullable Object> implements SessionReply<T>, OverrunWatchdog.Request {
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /** A forwarded request gets 1/20 less time, so that the leader's reply arrives before the caller's deadline. */
    private static final int MARGIN_DIVISOR = 20;

    /** How often a command that may have been applied is sent again after the leader's check has refused it: about 2 s. */
    private static final int MAX_REFUSALS = 10;

    /** Created in advance, since it is needed when the heap is full. */
    private static final Failure SEND_FAILED =
            Replies.failure(Failure.Kind.UNKNOWN, "an error in this process interrupted the sending of the request");

    private final Route route;
    private final long number;
    private final LeaderTask<T> task;
    private final long deadlineNanos;
    private final Reply<? super T> reply;

    /** Guarded by this, like {@link #ended}. */
    private boolean parked;

    /** Whether the caller has its reply. A try whose sending has thrown may still be answered afterwards. */
    private boolean ended;

    private long backoffNanos = INITIAL_BACKOFF_NANOS;

    /** The timeout of one try. Unlimited unless {@link LeaderTask#hasTryTimeout}. */
    private long tryTimeoutNanos;

    private long tryDeadlineNanos;
    private int refusals;
    private RequestTraces.@Nullable Started trace;
    private @Nullable Failure lastFailure;

    /** The last failure with an unknown outcome. Once it is set, only the log can prove the task had no effect. */
    private @Nullable Failure lastUnknown;

    public Attempt(Route route, LeaderTask<T> task, long deadlineNanos, Reply<? super T> reply) {
        this.route = route;
        this.number = route.nextAttempt();
        this.task = task;
        this.deadlineNanos = deadlineNanos;
        this.reply = reply;
        this.tryTimeoutNanos = task.hasTryTimeout() ? route.firstTryNanos() : Long.MAX_VALUE;
        this.tryDeadlineNanos = deadlineNanos;
    }

    /** Reports the tries to a request's trace, if it has one. Called before the first try. */
    public Attempt<T> tracedBy(PendingRequests.Request<?> request) {
        trace = request.trace;
        return this;
    }

    /** Notes which leader gets the current try; 0 if that is unknown. */
    public void onLeader(long leader) {
        if (trace != null) {
            trace.onLeader(leader);
        }
    }

    /** A number that is unique on the route. Later attempts have higher numbers. */
    public long number() {
        return number;
    }

    /** Starts a try. Does not block. */
    public void begin() {
        begin(deadlineNanos - route.nanoTime());
    }

    /** Like {@link #begin()}, but saves a clock read if the caller knows the remaining time. */
    void begin(long leftNanos) {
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
                // The thread may be a timer or the network, whose handling of the error knows nothing of this request.
                end(SEND_FAILED, false);
                throw e;
            }
        }
    }

    /** The timeout to give to the receiver of a request whose sender waits for {@code leftNanos}. */
    public static long forwardedTimeout(long leftNanos) {
        return Math.max(1, leftNanos - leftNanos / MARGIN_DIVISOR);
    }

    public LeaderTask<T> task() {
        return task;
    }

    /** The deadline for all tries together. */
    @Override
    public long deadlineNanos() {
        return deadlineNanos;
    }

    /** Whether an earlier try may have been applied. */
    public boolean hasUnknownOutcome() {
        return lastUnknown != null;
    }

    /** The deadline of the current try. */
    public long tryDeadlineNanos() {
        return tryDeadlineNanos;
    }

    /** Handles the encoded reply of a remote member. */
    public void onReply(byte[] bytes, long leader) {
        decode(bytes, leader, null);
    }

    private void decode(byte[] bytes, long leader, @Nullable Shape written) {
        TaskCodec.Response<T> response;
        route.overruns().enter(this);
        try {
            response = TaskCodec.read(bytes, task, written);
        } catch (Throwable e) {
            // Includes an Error from the codec: nothing else would complete the request.
            if (route.overruns().exit(this)) {
                String text = "the request succeeded, but its result cannot be decoded: " + ApplicationCode.describe(e);
                Failure failure = new Failure(Failure.Kind.UNKNOWN, leader, text);
                if (written == null && Results.needsShape(e)) {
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

    /** The shape is not kept for later replies, since the leader may be deployed with other types at any time. */
    private void decodeWithShape(byte[] bytes, Failure otherwise) {
        Reply<Shape> again =
                Replies.of(shape -> decode(bytes, otherwise.leader(), shape), failure -> end(otherwise, false));
        new Attempt<>(route, new ResultShapeTask(Codec.bytes()), deadlineNanos, again).begin();
    }

    /** Enforces the deadline while the result codec runs, until the returned reply is called. Ignores a late call. */
    public Reply<T> watched() {
        route.overruns().enter(this);
        return Replies.<T>of(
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
        end(Replies.failure(Failure.Kind.TIMED_OUT, "the codec did not decode the result in time"), false);
    }

    @Override
    public void done(T result) {
        if (maybeEnd()) {
            reply.done(result);
        }
    }

    /** Returns true to only one caller. */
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
        if (hasEnded() || !mayRetry(failure)) {
            end(failure, false);
            return;
        }
        if (failure.certainty() == Failure.Certainty.UNKNOWN) {
            if (task.hasTryTimeout() && lastUnknown != null && lastUnknown.leader() != failure.leader()) {
                // What earlier leaders did says nothing about how slow this one is.
                tryTimeoutNanos = route.firstTryNanos();
            }
            lastUnknown = failure;
            // The leader may just be slow, and frequent retries would slow it further.
            tryTimeoutNanos = tryTimeoutNanos > Long.MAX_VALUE / 2 ? Long.MAX_VALUE : 2 * tryTimeoutNanos;
        }
        lastFailure = failure;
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

    /** Like {@link #failed}, but without a further try. */
    public void giveUp(Failure failure) {
        end(failure, false);
    }

    private boolean mayRetry(Failure failure) {
        return switch (failure.kind()) {
            case NOT_LEADER, NO_LEADER, TRANSFERRING, CHANGE_PENDING, LOST -> true;
            // Retry if a remote node stopped, but not if this side did.
            case STOPPED -> !route.hasStopped();
            case UNKNOWN, TIMED_OUT -> task.isIdempotent() && !route.hasStopped();
            // Retry to resolve an earlier unknown outcome, or if this try merely ran out of time.
            case OVERLOADED, NO_SPACE -> lastUnknown != null || (task.hasTryTimeout() && hasTryEnded());
            // A leader may refuse only for a moment, and the log alone can resolve an earlier unknown outcome.
            // A call may be refused because it has harmed its leader.
            case COMMAND_REFUSED ->
                lastUnknown != null && !task.isReadOnly() && !task.isRepeatedAsQuery() && ++refusals <= MAX_REFUSALS;
            case TOO_LARGE, REFUSED_CONFIG, REFUSED_TRANSFER, SNAPSHOT_FAILED -> false;
            case SESSION_EXPIRED, SESSION_IN_DOUBT, RESULT_GONE -> false;
        };
    }

    private boolean hasTryEnded() {
        return route.nanoTime() - tryDeadlineNanos >= 0;
    }

    /** Allows {@link #wake} or {@link #stop} to claim the attempt. */
    synchronized void markParked() {
        parked = true;
    }

    /** Returns true to only one caller each time that the attempt has been parked. */
    private synchronized boolean maybeClaim() {
        boolean claimed = parked;
        parked = false;
        return claimed;
    }

    /** Retries, unless the attempt is no longer parked. */
    void wake() {
        if (maybeClaim()) {
            route.unpark(this);
            begin();
        }
    }

    /** Fails the attempt if it is parked. */
    public void stop(Failure failure) {
        if (maybeClaim()) {
            route.unpark(this);
            end(failure, false);
        }
    }

    private void expire() {
        Failure failure = lastFailure;
        if (failure == null) {
            failure = Replies.failure(Failure.Kind.NO_LEADER, "the deadline passed before the request was sent");
        } else if (failure.kind() == Failure.Kind.NOT_LEADER) {
            failure = new Failure(
                    Failure.Kind.NO_LEADER, failure.leader(), "no leader was found in time: " + failure.text());
        }
        end(failure, false);
    }

    /** Reports the failure of the last try, with a certainty that holds for all tries. */
    private void end(Failure failure, boolean refusedByLog) {
        if (!maybeEnd()) {
            return;
        }
        Failure earlier = lastUnknown;
        boolean refusedQuery = task.isReadOnly() && failure.certainty() == Failure.Certainty.NOT_DONE;
        if (refusedByLog) {
            SessionReply.refuse(reply, failure);
        } else if (earlier == null || refusedQuery || failure.certainty() == Failure.Certainty.UNKNOWN) {
            reply.failed(failure);
        } else if (failure.kind() == Failure.Kind.SESSION_EXPIRED) {
            reply.failed(new Failure(Failure.Kind.SESSION_IN_DOUBT, failure.leader(), failure.text()));
        } else {
            String later = failure.text().equals(earlier.text()) ? "" : "; a later try failed: " + failure.text();
            reply.failed(new Failure(earlier.kind(), earlier.leader(), earlier.text() + later));
        }
    }
}
