package dev.coracle;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The application's requests on their way to the leader, for members and clients alike: bounded in bytes and in time, and
 * answered by futures that fail with a {@link RaftException}. Any thread may call.
 */
final class Requests<C, R extends @Nullable Object> {
    /** What a request counts besides its command: as in the node. */
    static final int REQUEST_BYTES = 128;

    /** A longer time is shortened to this one, so that no sum with it overflows. */
    static final Duration LONGEST = Duration.ofDays(365);

    private static final Failure WINDOW_FULL = new Failure(
            Failure.Kind.OVERLOADED,
            RawNode.NONE,
            "the session waits for as many as " + Sessions.WINDOW + " commands already, or for one that is as"
                    + " many numbers behind");

    /**
     * What requests are made with.
     *
     * @param check refuses commands by a {@link CommandRefusedException}
     * @param nonces give a number for the name of a session
     * @param maxEntryBytes the longest command
     * @param maxPendingBytes how many bytes of requests may be under way
     * @param timeout how long a request may take that names no time of its own
     * @param name how texts call a setting
     */
    record Terms<C, R extends @Nullable Object>(
            Codec<C> commands,
            Codec<R> results,
            Consumer<? super C> check,
            Supplier<Long> nonces,
            int maxEntryBytes,
            long maxPendingBytes,
            Duration timeout,
            Function<String, String> name) {}

    /** Where the requests go, and what is known there. */
    interface Side {
        Route route();

        <T extends @Nullable Object> Promise<T> newPromise();

        /** The data of an entry with a command. */
        byte[] wrap(byte[] command);

        /** A member that leads; null if it is not known. */
        @Nullable
        Member leader(long told);

        /** What has stopped this side, if a failure has. */
        @Nullable
        Throwable failure();

        /** A command has failed for good. */
        default void commandFailed(RaftException.Kind kind) {}

        /** A read has failed for good. */
        default void readFailed() {}
    }

    private final Terms<C, R> terms;
    private final Side side;
    private final AtomicLong openBytes = new AtomicLong();

    Requests(Terms<C, R> terms, Side side) {
        this.terms = terms;
        this.side = side;
    }

    Duration timeout() {
        return terms.timeout;
    }

    // ---- commands

    CompletableFuture<R> propose(C command, Duration timeout) {
        return lead(command, timeout, data -> new Tasks.Propose<>(data, terms.results));
    }

    CompletableFuture<Applied<R>> proposeWithIndex(C command, Duration timeout) {
        return lead(command, timeout, data -> new Tasks.ProposeWithIndex<>(data, terms.results));
    }

    /** Has a command's task done, unless the command is refused before. */
    private <T extends @Nullable Object> CompletableFuture<T> lead(
            C command, Duration timeout, Function<byte[], LeaderTask<T>> task) {
        byte[] bytes = terms.commands.encode(command);
        Failure fault = fault(command, bytes);
        return fault != null ? failed(exception(fault)) : lead(task.apply(side.wrap(bytes)), bytes.length, timeout);
    }

    CompletableFuture<R> query(C query, Duration timeout) {
        byte[] bytes = terms.commands.encode(query);
        return bytes.length > terms.maxEntryBytes
                ? failed(exception(tooLarge(bytes)))
                : lead(
                        new Tasks.Query<>(bytes, terms.results, unanswered -> {
                            throw Check.unreachable("a client does not lead");
                        }),
                        bytes.length,
                        timeout);
    }

    /** Why a command does not enter the log; null if it may. */
    private @Nullable Failure fault(C command, byte[] bytes) {
        if (bytes.length > terms.maxEntryBytes) {
            return tooLarge(bytes);
        }
        try {
            terms.check.accept(command);
            return null;
        } catch (CommandRefusedException e) {
            return new Failure(Failure.Kind.COMMAND_REFUSED, RawNode.NONE, e.text());
        }
    }

    private Failure tooLarge(byte[] command) {
        return new Failure(
                Failure.Kind.TOO_LARGE,
                RawNode.NONE,
                "command: " + command.length + " bytes, must not exceed " + terms.name.apply("maxEntryBytes") + " "
                        + terms.maxEntryBytes);
    }

    private <T extends @Nullable Object> CompletableFuture<T> failed(RaftException exception) {
        side.commandFailed(exception.kind());
        Promise<T> promise = side.newPromise();
        promise.completeExceptionally(exception);
        return promise;
    }

    /** Hands a task to the member that leads. */
    private <T extends @Nullable Object> CompletableFuture<T> lead(LeaderTask<T> task, int bytes, Duration timeout) {
        long timeoutNanos = nanosOf(timeout);
        Promise<T> promise = side.newPromise();
        Answer<T> answer = new Answer<>(promise, REQUEST_BYTES + bytes, side::commandFailed);
        if (answer.isAdmitted()) {
            Route route = side.route();
            new Attempt<>(route, task, route.nanoTime() + timeoutNanos, answer).begin(timeoutNanos);
        }
        return promise;
    }

    CompletableFuture<@Nullable Void> leadSilently(LeaderTask<Done> task) {
        return silently(answer -> new Attempt<>(side.route(), task, deadline(terms.timeout), answer).begin());
    }

    /** A future of nothing, for what has no result. */
    @SuppressWarnings("NullAway") // The checker does not see that a value of Void is null.
    CompletableFuture<@Nullable Void> silently(Consumer<Reply<Done>> request) {
        Promise<@Nullable Void> promise = side.newPromise();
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

    long deadline(Duration timeout) {
        return side.route().nanoTime() + nanosOf(timeout);
    }

    private static long nanosOf(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout: " + timeout + " must be greater than 0");
        }
        return (timeout.compareTo(LONGEST) > 0 ? LONGEST : timeout).toNanos();
    }

    // ---- sessions

    CompletableFuture<ClientSession<C, R>> openSession() {
        Promise<ClientSession<C, R>> promise = side.newPromise();
        Answer<ClientSession<C, R>> answer = new Answer<>(promise, REQUEST_BYTES, side::commandFailed);
        if (answer.isAdmitted()) {
            Reply<SessionId> opened =
                    LeaderTask.onDone(answer, id -> answer.done(new ClientSession<>(this, id, 1, false)));
            new Attempt<>(
                            side.route(),
                            new SessionTasks.OpenSession(terms.nonces.get()),
                            deadline(terms.timeout),
                            opened)
                    .begin();
        }
        return promise;
    }

    ClientSession<C, R> session(SessionId id, long nextSequence) {
        if (nextSequence <= 0) {
            throw new IllegalArgumentException("nextSequence: " + nextSequence + " must be greater than 0");
        }
        return new ClientSession<>(this, id, nextSequence, true);
    }

    CompletableFuture<@Nullable Void> close(SessionId session) {
        return leadSilently(new SessionTasks.CloseSession(session));
    }

    /**
     * Replicates a command of a session.
     *
     * @param place takes the command's numbers once it is certain that it will be tried; may find no room
     */
    CompletableFuture<R> propose(C command, Duration timeout, ClientSession.Place place) {
        byte[] bytes = terms.commands.encode(command);
        Failure fault = fault(command, bytes);
        if (fault != null) {
            return failed(exception(fault, place.mayBeUsed(place.next())));
        }
        long deadlineNanos = deadline(timeout);
        Promise<R> promise = side.newPromise();
        Answer<R> answer = new Answer<>(promise, REQUEST_BYTES + bytes.length, side::commandFailed);
        Failure overload = answer.admit();
        Envelope.InSession numbered = overload == null ? place.take(bytes) : null;
        if (numbered == null) {
            answer.fail(exception(overload == null ? WINDOW_FULL : overload, place.mayBeUsed(place.next())));
            return promise;
        }
        Reply<R> reply = new SessionReply<>() {
            @Override
            public void done(R result) {
                place.leave(numbered.sequence(), true);
                answer.done(result);
            }

            @Override
            public void refusedByLog(Failure refusal) {
                place.leave(numbered.sequence(), false);
                answer.failed(refusal);
            }

            @Override
            public void failed(Failure failure) {
                place.leave(numbered.sequence(), false);
                answer.fail(exception(failure, place.mayBeUsed(numbered.sequence())));
            }
        };
        new Attempt<>(
                        side.route(),
                        new SessionTasks.ProposeInSession<>(numbered.encode(), terms.results),
                        deadlineNanos,
                        reply)
                .begin();
        return promise;
    }

    // ---- answers

    <T extends @Nullable Object> Answer<T> newAnswer(Promise<T> promise, int bytes) {
        return new Answer<>(promise, bytes, kind -> {});
    }

    <T extends @Nullable Object> Answer<T> newReadAnswer(Promise<T> promise) {
        return new Answer<>(promise, REQUEST_BYTES, kind -> side.readFailed());
    }

    private RaftException exception(Failure failure) {
        return exception(failure, false);
    }

    /** @param triedElsewhere whether an earlier user of the session may have had the command applied */
    private RaftException exception(Failure failure, boolean triedElsewhere) {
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
            cause = side.failure();
        }
        String text = failure.text();
        if (triedElsewhere && certainty != RaftException.Certainty.UNKNOWN) {
            certainty = RaftException.Certainty.UNKNOWN;
            text += "; the command may have been applied before the session was resumed";
        }
        return new RaftException(kind, certainty, side.leader(failure.leader()), text, cause);
    }

    /** Answers a promise, and counts what is under way. */
    final class Answer<T extends @Nullable Object> implements Reply<T> {
        private final Promise<T> promise;
        private final int bytes;
        private final Consumer<RaftException.Kind> onFailure;

        Answer(Promise<T> promise, int bytes, Consumer<RaftException.Kind> onFailure) {
            this.promise = promise;
            this.bytes = bytes;
            this.onFailure = onFailure;
        }

        /** Counts the request, or fails it if there are too many. */
        boolean isAdmitted() {
            Failure overload = admit();
            if (overload != null) {
                failed(overload);
            }
            return overload == null;
        }

        /** Counts the request; returns the failure with which it must end if there are too many. */
        private @Nullable Failure admit() {
            long open = openBytes.addAndGet(bytes);
            if (open <= terms.maxPendingBytes) {
                return null;
            }
            return new Failure(
                    Failure.Kind.OVERLOADED,
                    RawNode.NONE,
                    "requests of " + (open - bytes) + " bytes are under way, maxPendingBytes is "
                            + terms.maxPendingBytes);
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

        private void fail(RaftException exception) {
            openBytes.addAndGet(-bytes);
            onFailure.accept(exception.kind());
            promise.fail(exception);
        }

        /** A read failed, which has changed nothing. */
        void readFailed(Failure failure, long deadlineNanos) {
            boolean late = side.route().nanoTime() - deadlineNanos >= 0;
            if (failure.certainty() != Failure.Certainty.UNKNOWN
                    && !(late && failure.kind() == Failure.Kind.OVERLOADED)) {
                failed(failure);
                return;
            }
            fail(new RaftException(
                    RaftException.Kind.TIMED_OUT,
                    RaftException.Certainty.RETRY,
                    side.leader(RawNode.NONE),
                    failure.text(),
                    null));
        }

        /** The application failed where only the request suffers. */
        void threw(ApplicationCode.FailedException failure) {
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
