package dev.coracle.internal.requests.retry;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;
import dev.coracle.RequestObserver;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the application's pending requests: limits their total size, sets their deadlines, and completes their
 * futures. Thread-safe.
 */
public final class PendingRequestTracker {
    /**
     * The number of bytes that each pending request counts toward the memory limit, in addition to the size of its
     * command. The Raft node uses the same value.
     */
    public static final int REQUEST_OVERHEAD_BYTES = 128;

    /** Timeouts are capped at this value, so that deadline arithmetic cannot overflow. */
    public static final Duration MAX_TIMEOUT = Duration.ofDays(365);

    private final RequestEntryPoint origin;
    private final long maxPendingBytes;
    private final ByteBudget.Share share;
    private final Duration timeout;
    private final RequestTraceFactory traces;

    private final Consumer<RaftException.Kind> countFailedCommand;
    private final Consumer<RaftException.Kind> countFailedRead;

    private final AtomicLong pendingBytes = new AtomicLong();

    public PendingRequestTracker(RequestEntryPoint origin, long maxPendingBytes, Duration timeout) {
        this(origin, maxPendingBytes, ByteBudget.Share.UNLIMITED, timeout, RequestTraceFactory.NONE);
    }

    /**
     * Creates a tracker that limits the total size of the pending requests. They must stay within both
     * {@code maxPendingBytes} and {@code share}, which is part of a memory budget shared with other groups.
     */
    public PendingRequestTracker(
            RequestEntryPoint origin,
            long maxPendingBytes,
            ByteBudget.Share share,
            Duration timeout,
            RequestTraceFactory traces) {
        this.traces = traces;
        this.origin = origin;
        this.share = share;
        this.maxPendingBytes = maxPendingBytes;
        this.timeout = timeout;
        countFailedCommand = origin::commandFailed;
        countFailedRead = kind -> origin.readFailed();
    }

    public Duration timeout() {
        return timeout;
    }

    public <T extends @Nullable Object> RequestPromise<T> newPromise() {
        return origin.newPromise();
    }

    public LeaderRequestRouter route() {
        return origin.route();
    }

    /**
     * Returns a failed future for an application request that is refused before admission, and records the failure in
     * traces and metrics.
     */
    public <T extends @Nullable Object> CompletableFuture<T> failed(
            RequestObserver.Kind kind, RaftException exception) {
        RequestTraceFactory.Started trace = traces.start(kind);
        if (trace != null) {
            trace.end(exception.kind().name(), origin);
        }
        origin.commandFailed(exception.kind());
        RequestPromise<T> promise = origin.newPromise();
        promise.completeExceptionally(exception);
        return promise;
    }

    /**
     * Sends an application command or query to the leader over the given route, and records the request in traces. The
     * returned future fails if the total size of the pending requests would exceed the limit.
     */
    public <T extends @Nullable Object> CompletableFuture<T> send(
            LeaderRequestRouter route, LeaderTask<T> task, int bytes, Duration timeout) {
        long timeoutNanos = nanosOf(timeout);
        RequestPromise<T> promise = origin.newPromise();
        Request<T> pending = new Request<>(
                promise,
                REQUEST_OVERHEAD_BYTES + bytes,
                task.isReadOnly() ? countFailedRead : countFailedCommand,
                traces.start(task.isReadOnly() ? RequestObserver.Kind.QUERY : RequestObserver.Kind.COMMAND));
        if (pending.tryAdmit()) {
            new RetryingRequest<>(route, task, route.nanoTime() + timeoutNanos, pending)
                    .tracedBy(pending)
                    .begin(timeoutNanos);
        }
        return promise;
    }

    public CompletableFuture<@Nullable Void> sendVoid(LeaderTask<VoidResult> task) {
        return sendVoid(task, timeout);
    }

    public CompletableFuture<@Nullable Void> sendVoid(LeaderTask<VoidResult> task, Duration limit) {
        return withoutResult(pending -> new RetryingRequest<>(origin.route(), task, deadline(limit), pending).begin());
    }

    /** Adapts a callback-style request without a result to a future. */
    // Suppresses a false warning: the null checker does not know that a Void is always null.
    @SuppressWarnings("NullAway")
    public CompletableFuture<@Nullable Void> withoutResult(Consumer<Reply<VoidResult>> request) {
        RequestPromise<@Nullable Void> promise = origin.newPromise();
        request.accept(
                ReplyCallbackFactory.of(done -> promise.answer(null), failure -> promise.fail(exception(failure))));
        return promise;
    }

    public long deadline(Duration timeout) {
        return origin.route().nanoTime() + nanosOf(timeout);
    }

    private static long nanosOf(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout: " + timeout + " must be greater than 0");
        }
        return (timeout.compareTo(MAX_TIMEOUT) > 0 ? MAX_TIMEOUT : timeout).toNanos();
    }

    public <T extends @Nullable Object> Request<T> newRequest(RequestPromise<T> promise, int bytes) {
        return new Request<>(promise, bytes, kind -> {}, null);
    }

    public <T extends @Nullable Object> Request<T> newRead(RequestPromise<T> promise, int queryBytes) {
        return new Request<>(
                promise,
                REQUEST_OVERHEAD_BYTES + queryBytes,
                countFailedRead,
                traces.start(RequestObserver.Kind.QUERY));
    }

    public <T extends @Nullable Object> Request<T> newCommand(RequestPromise<T> promise, int commandBytes) {
        return new Request<>(
                promise,
                REQUEST_OVERHEAD_BYTES + commandBytes,
                countFailedCommand,
                traces.start(RequestObserver.Kind.COMMAND));
    }

    /**
     * Creates the pending request for a call to a {@code DecidingStateMachine}. The trace of the call includes the
     * class of {@code request}.
     */
    public <T extends @Nullable Object> Request<T> newCall(
            RequestPromise<T> promise, int bytes, boolean isRead, Object request) {
        return new Request<>(
                promise,
                REQUEST_OVERHEAD_BYTES + bytes,
                isRead ? countFailedRead : countFailedCommand,
                traces.start(isRead ? RequestObserver.Kind.QUERY : RequestObserver.Kind.COMMAND, request));
    }

    public RaftException exception(Failure failure) {
        return exception(failure, false);
    }

    /**
     * Converts a failure to the exception that the application sees.
     *
     * @param triedElsewhere whether the same command may already have been sent before its client session was resumed.
     *     If so, the outcome is reported as unknown
     */
    public RaftException exception(Failure failure, boolean triedElsewhere) {
        RaftException.Kind kind = switch (failure.kind()) {
            case NOT_LEADER, NO_LEADER -> RaftException.Kind.NO_LEADER;
            case OVERLOADED -> RaftException.Kind.OVERLOADED;
            case NO_SPACE -> RaftException.Kind.NO_SPACE;
            case TOO_LARGE -> RaftException.Kind.TOO_LARGE;
            case TRANSFERRING -> RaftException.Kind.TRANSFERRING;
            case CHANGE_PENDING, REFUSED_CONFIG, REFUSED_TRANSFER, SNAPSHOT_FAILED, COMMAND_REFUSED ->
                RaftException.Kind.REFUSED;
            case LOST -> RaftException.Kind.LOST;
            case UNKNOWN -> RaftException.Kind.UNKNOWN;
            case TIMED_OUT -> RaftException.Kind.TIMED_OUT;
            case STOPPED -> RaftException.Kind.STOPPED;
            case SESSION_EXPIRED, SESSION_IN_DOUBT -> RaftException.Kind.SESSION_EXPIRED;
            case RESULT_GONE -> RaftException.Kind.RESULT_GONE;
        };
        RaftException.Certainty certainty = switch (failure.certainty()) {
            case NOT_DONE -> RaftException.Certainty.NOT_DONE;
            case RETRY -> RaftException.Certainty.RETRY;
            case UNKNOWN ->
                kind == RaftException.Kind.RESULT_GONE ? RaftException.Certainty.DONE : RaftException.Certainty.UNKNOWN;
        };
        Throwable cause = null;
        if (failure.kind() == Failure.Kind.COMMAND_REFUSED) {
            cause = new CommandRefusedException(failure.text(), failure.reason());
        } else if (kind == RaftException.Kind.STOPPED || kind == RaftException.Kind.UNKNOWN) {
            // Attach the error that stopped the member, since this command may have caused it.
            cause = origin.failure();
        }
        String text = textOf(failure);
        if (triedElsewhere && !certainty.mayHaveTakenEffect()) {
            certainty = RaftException.Certainty.UNKNOWN;
            text += "; the command may have been applied before the session was resumed";
        }
        return new RaftException(kind, certainty, origin.leader(failure.leader()), text, cause, failure.reason());
    }

    /**
     * Returns the failure's message, with member IDs replaced by host names for a hosted group. The message of a
     * refused command comes from the application and is left unchanged.
     */
    private String textOf(Failure failure) {
        return origin.isHosted() && failure.kind() != Failure.Kind.COMMAND_REFUSED
                ? MemberIds.namingHosts(failure.text())
                : failure.text();
    }

    /** A pending request. Once admitted, it counts toward the limit on pending bytes until its future is completed. */
    public final class Request<T extends @Nullable Object> implements Reply<T> {
        final RequestTraceFactory.@Nullable Started trace;
        private final RequestPromise<T> promise;
        private final int bytes;
        private final Consumer<RaftException.Kind> onFailure;

        /**
         * Whether the request has reserved memory from the budget that the groups share. Set before the request is
         * handed to another thread.
         */
        private boolean admitted;

        Request(
                RequestPromise<T> promise,
                int bytes,
                Consumer<RaftException.Kind> onFailure,
                RequestTraceFactory.@Nullable Started trace) {
            this.trace = trace;
            this.promise = promise;
            this.bytes = bytes;
            this.onFailure = onFailure;
        }

        /** Calls {@link #admit}, and fails the request if the limit is exceeded. */
        public boolean tryAdmit() {
            Failure overload = admit();
            if (overload != null) {
                failed(overload);
            }
            return overload == null;
        }

        /**
         * Counts the request as pending. Returns null if the request is admitted. If a limit is exceeded, returns a
         * failure with which the caller must fail the request.
         */
        public @Nullable Failure admit() {
            long total = pendingBytes.addAndGet(bytes);
            admitted = total <= maxPendingBytes && share.tryTake(bytes);
            if (admitted) {
                return null;
            }
            String limit = total > maxPendingBytes
                    ? "maxPendingBytes is " + maxPendingBytes
                    : "and this group's share of the maxPendingBytes of all groups is currently " + share.limit();
            return ReplyCallbackFactory.failure(
                    Failure.Kind.OVERLOADED, "requests of " + (total - bytes) + " bytes are pending, " + limit);
        }

        private void end(String outcome) {
            pendingBytes.addAndGet(-bytes);
            if (admitted) {
                admitted = false;
                share.release(bytes);
            }
            if (trace != null) {
                trace.end(outcome, origin);
            }
        }

        @Override
        public void done(T result) {
            end(RequestObserver.Trace.OK);
            promise.answer(result);
        }

        @Override
        public void failed(Failure failure) {

            if (onFailure.equals(countFailedRead)
                    && failure.kind() == Failure.Kind.COMMAND_REFUSED
                    && failure.reason() == Reason.QUERY_THREW) {
                failQuery(RaftException.Kind.APPLICATION, failure.text(), null);
            } else {
                fail(exception(failure));
            }
        }

        public void fail(RaftException exception) {
            end(exception.kind().name());
            onFailure.accept(exception.kind());
            promise.fail(exception);
        }

        /**
         * Fails a read. An unknown outcome is reported as a timeout that the application may retry, because a read
         * changes nothing.
         */
        public void readFailed(Failure failure, long deadlineNanos) {
            boolean late = origin.route().nanoTime() - deadlineNanos >= 0;
            if (failure.certainty() != Failure.Certainty.UNKNOWN
                    && !(late && failure.kind() == Failure.Kind.OVERLOADED)) {
                failed(failure);
                return;
            }
            fail(new RaftException(
                    RaftException.Kind.TIMED_OUT,
                    RaftException.Certainty.RETRY,
                    origin.leader(RawNode.NONE),
                    textOf(failure),
                    null));
        }

        /** Fails the request because its query threw. The member keeps running. */
        public void threw(ApplicationCodeInvoker.FailedException failure) {
            if (failure.thrown() instanceof CommandRefusedException refusal) {
                failQuery(RaftException.Kind.REFUSED, refusal.getMessage(), refusal);
            } else {
                failQuery(
                        RaftException.Kind.APPLICATION,
                        Reason.QUERY_THREW.words() + failure.getMessage(),
                        failure.thrown());
            }
        }

        private void failQuery(RaftException.Kind kind, String text, @Nullable Throwable cause) {
            end(kind.name());
            promise.fail(new RaftException(kind, RaftException.Certainty.NOT_DONE, null, text, cause));
        }
    }
}
