package dev.coracle.internal.request;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.future.Promise;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The application's requests that await a reply: bounds their bytes and time, and completes their futures. Thread-safe. */
public final class PendingRequests {

    /** What a request counts besides its command: as in the node. */
    public static final int REQUEST_BYTES = 128;

    /** A longer time is shortened to this one, so that no sum with it overflows. */
    public static final Duration LONGEST = Duration.ofDays(365);

    private final RequestOrigin origin;
    private final long maxPendingBytes;
    private final Duration timeout;

    private final AtomicLong openBytes = new AtomicLong();

    public PendingRequests(RequestOrigin origin, long maxPendingBytes, Duration timeout) {
        this.origin = origin;
        this.maxPendingBytes = maxPendingBytes;
        this.timeout = timeout;
    }

    public Duration timeout() {
        return timeout;
    }

    public <T extends @Nullable Object> Promise<T> newPromise() {
        return origin.newPromise();
    }

    public Route route() {
        return origin.route();
    }

    public <T extends @Nullable Object> CompletableFuture<T> failed(RaftException exception) {
        origin.commandFailed(exception.kind());
        Promise<T> promise = origin.newPromise();
        promise.completeExceptionally(exception);
        return promise;
    }

    /** Hands a task to the member that leads. */
    public <T extends @Nullable Object> CompletableFuture<T> send(LeaderTask<T> task, int bytes, Duration timeout) {
        long timeoutNanos = nanosOf(timeout);
        Promise<T> promise = origin.newPromise();
        Request<T> answer = newCommand(promise, bytes);
        if (answer.isAdmitted()) {
            Route route = origin.route();
            new Attempt<>(route, task, route.nanoTime() + timeoutNanos, answer).begin(timeoutNanos);
        }
        return promise;
    }

    public CompletableFuture<@Nullable Void> sendVoid(LeaderTask<Done> task) {
        return withoutResult(answer -> new Attempt<>(origin.route(), task, deadline(timeout), answer).begin());
    }

    /** A future of nothing, for what has no result. */
    @SuppressWarnings("NullAway") // The checker does not see that a value of Void is null.
    public CompletableFuture<@Nullable Void> withoutResult(Consumer<Reply<Done>> request) {
        Promise<@Nullable Void> promise = origin.newPromise();
        request.accept(new Reply<>() {
            @Override
            public void done(Done done) {
                promise.answer(null);
            }

            @Override
            public void failed(Failure failure) {
                promise.fail(exception(failure));
            }
        });
        return promise;
    }

    public long deadline(Duration timeout) {
        return origin.route().nanoTime() + nanosOf(timeout);
    }

    private static long nanosOf(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout: " + timeout + " must be greater than 0");
        }
        return (timeout.compareTo(LONGEST) > 0 ? LONGEST : timeout).toNanos();
    }

    public <T extends @Nullable Object> Request<T> newRequest(Promise<T> promise, int bytes) {
        return new Request<>(promise, bytes, kind -> {});
    }

    public <T extends @Nullable Object> Request<T> newRead(Promise<T> promise) {
        return new Request<>(promise, REQUEST_BYTES, kind -> origin.readFailed());
    }

    public <T extends @Nullable Object> Request<T> newCommand(Promise<T> promise, int commandBytes) {
        return new Request<>(promise, REQUEST_BYTES + commandBytes, origin::commandFailed);
    }

    public RaftException exception(Failure failure) {
        return exception(failure, false);
    }

    /** @param triedElsewhere whether an earlier user of the session may have had the command applied */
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
            case UNKNOWN -> RaftException.Certainty.UNKNOWN;
        };
        Throwable cause = null;
        if (failure.kind() == Failure.Kind.COMMAND_REFUSED) {
            cause = new CommandRefusedException(failure.text());
        } else if (kind == RaftException.Kind.STOPPED || kind == RaftException.Kind.UNKNOWN) {
            // The command may have been the one that stopped the member.
            cause = origin.failure();
        }
        String text = failure.text();
        if (triedElsewhere && certainty != RaftException.Certainty.UNKNOWN) {
            certainty = RaftException.Certainty.UNKNOWN;
            text += "; the command may have been applied before the session was resumed";
        }
        return new RaftException(kind, certainty, origin.leader(failure.leader()), text, cause);
    }

    /** Answers a promise, and counts what is under way. */
    public final class Request<T extends @Nullable Object> implements Reply<T> {
        private final Promise<T> promise;
        private final int bytes;
        private final Consumer<RaftException.Kind> onFailure;

        Request(Promise<T> promise, int bytes, Consumer<RaftException.Kind> onFailure) {
            this.promise = promise;
            this.bytes = bytes;
            this.onFailure = onFailure;
        }

        /** Counts the request, or fails it if there are too many. */
        public boolean isAdmitted() {
            Failure overload = admit();
            if (overload != null) {
                failed(overload);
            }
            return overload == null;
        }

        /** Counts the request; returns the failure with which it must end if there are too many. */
        public @Nullable Failure admit() {
            long open = openBytes.addAndGet(bytes);
            if (open <= maxPendingBytes) {
                return null;
            }
            return new Failure(
                    Failure.Kind.OVERLOADED,
                    RawNode.NONE,
                    "requests of " + (open - bytes) + " bytes are under way, maxPendingBytes is " + maxPendingBytes);
        }

        @Override
        public void done(T result) {
            openBytes.addAndGet(-bytes);
            promise.answer(result);
        }

        @Override
        public void failed(Failure failure) {
            fail(exception(failure));
        }

        public void fail(RaftException exception) {
            openBytes.addAndGet(-bytes);
            onFailure.accept(exception.kind());
            promise.fail(exception);
        }

        /** A read failed, which has changed nothing. */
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
                    failure.text(),
                    null));
        }

        /** The application failed where only the request suffers. */
        public void threw(ApplicationCode.FailedException failure) {
            openBytes.addAndGet(-bytes);
            promise.fail(new RaftException(
                    RaftException.Kind.APPLICATION,
                    RaftException.Certainty.NOT_DONE,
                    null,
                    "the query threw: " + failure.getMessage(),
                    failure.thrown()));
        }
    }
}
