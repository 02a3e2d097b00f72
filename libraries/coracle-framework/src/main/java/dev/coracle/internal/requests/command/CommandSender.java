package dev.coracle.internal.requests.command;

import dev.coracle.Applied;
import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Consistency;
import dev.coracle.RequestObserver;
import dev.coracle.SessionId;
import dev.coracle.effects.Once;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.retry.SessionCommandCallback;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Encodes and checks the application's commands and queries, and sends them to the leader. Thread-safe. */
public final class CommandSender<C, R extends @Nullable Object> {
    private static final Failure WINDOW_FULL = ReplyCallbackFactory.failure(
            Failure.Kind.OVERLOADED,
            "the session's window is full: its oldest pending command is " + ClientSessionTable.WINDOW
                    + " sequence numbers behind");

    /**
     * The settings for encoding and validating commands.
     *
     * @param check refuses a command by throwing {@link CommandRefusedException}
     * @param needs returns a command's requirements, such as the minimum cluster version
     * @param nonces supplies the nonce for a new session's ID
     * @param maxEntryBytes the maximum size of an encoded command
     * @param name maps a setting to its name in error messages
     */
    public record Options<C, R extends @Nullable Object>(
            Codec<C> commands,
            Codec<R> results,
            Consumer<? super C> check,
            Function<C, CommandAppendPreconditions> needs,
            LogFormat format,
            Supplier<Long> nonces,
            int maxEntryBytes,
            Function<String, String> name) {}

    final Options<C, R> options;
    final PendingRequestTracker requests;
    final CommandVersionGate gate;

    public CommandSender(Options<C, R> options, PendingRequestTracker requests, CommandVersionGate gate) {
        this.options = options;
        this.requests = requests;
        this.gate = gate;
    }

    public ClientEnvironment environment() {
        return new ClientEnvironment(requests);
    }

    public Duration timeout() {
        return requests.timeout();
    }

    // ---- commands

    public CompletableFuture<R> propose(C command, Duration timeout) {
        return send(command, timeout, (data, needed) -> new ProposeTask<>(data, needed, options.results));
    }

    public CompletableFuture<Applied<R>> proposeWithIndex(C command, Duration timeout) {
        return send(
                command, timeout, (data, needed) -> new ProposeReturningLogIndexTask<>(data, needed, options.results));
    }

    /**
     * Replicates one of Coracle's internal commands. {@code reply} is invoked directly rather than on the application's
     * callback executor, and must not block.
     */
    public void proposeOwn(C command, Reply<R> reply) {
        CommandAppendPreconditions needed = options.needs.apply(command);
        byte[] data = options.format.wrap(options.commands.encode(command));
        long deadlineNanos = requests.deadline(timeout());
        gate.pass(
                needed.version(),
                deadlineNanos,
                reply,
                new RetryingRequest<>(
                                requests.route(),
                                new ProposeTask<>(data, needed, options.results),
                                deadlineNanos,
                                reply)::begin);
    }

    /**
     * Encodes and validates a command, wraps it in the request that {@code task} creates, and sends that request to the
     * leader.
     */
    private <T extends @Nullable Object> CompletableFuture<T> send(
            C command, Duration timeout, BiFunction<byte[], CommandAppendPreconditions, LeaderTask<T>> task) {
        byte[] bytes = options.format.commandCodec(options.commands).encode(command);
        Failure refusal = refusal(command, bytes);
        if (refusal != null) {
            return requests.failed(RequestObserver.Kind.COMMAND, requests.exception(refusal));
        }
        CommandAppendPreconditions needed = options.needs.apply(command);
        return send(task.apply(options.format.wrap(bytes), needed), needed, bytes.length, timeout);
    }

    /** Replicates a command, unless a command with the same idempotency key has already been applied. */
    public CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        byte[] key = once.key().getBytes(StandardCharsets.UTF_8);
        byte[] bytes = options.format.commandCodec(options.commands).encode(command);
        Failure refusal = refusal(command, bytes);
        if (refusal == null && !(options.format instanceof CoracleLogFormat)) {
            refusal = ReplyCallbackFactory.refused(
                    "key: a cluster of raft-rs's dialect does not support idempotency keys; propose the command without it");
        } else if (refusal == null && bytes.length + key.length > Math.max(options.maxEntryBytes, Once.MAX_BYTES * 2)) {
            refusal = tooLarge("command and key", bytes.length + key.length);
        }
        if (refusal != null) {
            return requests.failed(RequestObserver.Kind.COMMAND, requests.exception(refusal));
        }
        CommandAppendPreconditions needed = options.needs.apply(command).withKey();
        byte[] data = new EffectLogEntry.Keyed(0, key, bytes).encode();
        return send(new IdempotentProposeTask<>(data, needed, options.results), needed, data.length, timeout);
    }

    private <T extends @Nullable Object> CompletableFuture<T> send(
            LeaderTask<T> proposal, CommandAppendPreconditions needed, int bytes, Duration timeout) {
        if (needed.version().isNone()) {
            return requests.send(requests.route(), proposal, bytes, timeout);
        }
        long deadlineNanos = requests.deadline(timeout);
        RequestPromise<T> promise = requests.newPromise();
        PendingRequestTracker.Request<T> pending = requests.newCommand(promise, bytes);
        if (pending.tryAdmit()) {
            gate.pass(
                    needed.version(),
                    deadlineNanos,
                    pending,
                    new RetryingRequest<>(requests.route(), proposal, deadlineNanos, pending).tracedBy(pending)::begin);
        }
        return promise;
    }

    public CompletableFuture<R> query(C query, Consistency consistency, Duration timeout, boolean mayWait) {
        // The route decides whether an attempt is stale, because it falls back to the leader.
        return consistency == Consistency.STALE
                ? query(requests.route().forStaleQueries(), query, Consistency.LINEARIZABLE, timeout, mayWait)
                : query(requests.route(), query, consistency, timeout, mayWait);
    }

    public CompletableFuture<R> query(
            LeaderRequestRouter route, C query, Consistency consistency, Duration timeout, boolean mayWait) {
        byte[] bytes = options.commands.encode(query);
        return bytes.length > options.maxEntryBytes
                ? requests.failed(RequestObserver.Kind.QUERY, requests.exception(tooLarge("command", bytes.length)))
                : requests.send(
                        route,
                        new QueryTask<>(bytes, options.results, null, mayWait, consistency),
                        bytes.length,
                        timeout);
    }

    /** Sends a small request that changes nothing. */
    public <T> CompletableFuture<T> read(LeaderTask<T> task) {
        return requests.send(requests.route(), task, 0, timeout());
    }

    /** Sends a request that the leader's {@link DecidingStateMachine} executes. */
    public <T extends @Nullable Object> CompletableFuture<T> call(
            C request, DecidingStateMachine.Mode mode, Duration timeout, Function<R, T> reader) {
        byte[] bytes = options.commands.encode(request);
        boolean reads = mode.isQuery();
        if (bytes.length > options.maxEntryBytes) {
            return requests.failed(
                    reads ? RequestObserver.Kind.QUERY : RequestObserver.Kind.COMMAND,
                    requests.exception(tooLarge("command", bytes.length)));
        }
        long deadlineNanos = requests.deadline(timeout);
        RequestPromise<T> promise = requests.newPromise();
        PendingRequestTracker.Request<T> pending = mode == DecidingStateMachine.Mode.POLL
                ? requests.newRequest(promise, bytes.length)
                : requests.newCall(promise, bytes.length, reads, request);
        if (pending.tryAdmit()) {
            new StateMachineResponseMapper<>(requests.route(), taskOf(bytes, mode), deadlineNanos, reader, pending)
                    .begin();
        }
        return promise;
    }

    private LeaderTask<R> taskOf(byte[] request, DecidingStateMachine.Mode mode) {
        return switch (mode) {
            case QUERY -> new QueryTask<>(request, options.results, null, false);
            case LEASE_QUERY -> new QueryTask<>(request, options.results, null, false, Consistency.LEASE);
            case STALE_QUERY -> new QueryTask<>(request, options.results, null, false, Consistency.STALE);
            case POLL -> new QueryTask<>(request, options.results, null, true);
            case SINGLE, REPEATABLE, ADMINISTRATION -> new StateMachineCallTask<>(request, mode, options.results, null);
        };
    }

    /** Returns the reason why a command must not be appended to the log, or null if the command is valid. */
    @Nullable
    Failure refusal(C command, byte[] bytes) {
        if (bytes.length > options.maxEntryBytes) {
            return tooLarge("command", bytes.length);
        }
        try {
            options.check.accept(command);
            return null;
        } catch (CommandRefusedException e) {
            return ReplyCallbackFactory.refused(e);
        }
    }

    private Failure tooLarge(String what, int bytes) {
        return ReplyCallbackFactory.failure(
                Failure.Kind.TOO_LARGE,
                what + ": " + bytes + " bytes, must not exceed " + options.name.apply("maxEntryBytes") + " "
                        + options.maxEntryBytes);
    }

    // ---- sessions

    /** Opens a client session. The future completes with the object that {@code handle} creates for the new session. */
    public <T> CompletableFuture<T> openSession(Function<SessionSequenceWindow, T> handle) {
        RequestPromise<T> promise = requests.newPromise();
        PendingRequestTracker.Request<T> pending = requests.newCommand(promise, 0);
        if (pending.tryAdmit()) {
            Reply<SessionId> opened = ReplyCallbackFactory.onDone(
                    pending, id -> pending.done(handle.apply(SessionSequenceWindow.opened(id))));
            new RetryingRequest<>(
                            requests.route(),
                            new OpenSessionTask(options.nonces.get()),
                            requests.deadline(timeout()),
                            opened)
                    .tracedBy(pending)
                    .begin();
        }
        return promise;
    }

    public CompletableFuture<@Nullable Void> close(SessionId session) {
        return requests.sendVoid(new CloseSessionTask(session));
    }

    /**
     * Replicates a command of a session.
     *
     * @param window assigns the sequence number, but only after the command has been validated and admitted
     */
    public CompletableFuture<R> propose(C command, Duration timeout, SessionSequenceWindow window) {
        byte[] bytes = options.commands.encode(command);
        Failure refusal = refusal(command, bytes);
        if (refusal != null) {
            return requests.failed(
                    RequestObserver.Kind.COMMAND, requests.exception(refusal, window.mayBeUsed(window.next())));
        }
        CommandAppendPreconditions needed = options.needs.apply(command);
        long deadlineNanos = requests.deadline(timeout);
        RequestPromise<R> promise = requests.newPromise();
        PendingRequestTracker.Request<R> pending = requests.newCommand(promise, bytes.length);
        Failure overload = pending.admit();
        EntryEnvelope.InSession numbered = overload == null ? window.acquire(bytes) : null;
        if (numbered == null) {
            pending.fail(
                    requests.exception(overload == null ? WINDOW_FULL : overload, window.mayBeUsed(window.next())));
            return promise;
        }
        Reply<R> reply = new SessionCommandCallback<>() {
            @Override
            public void done(R result) {
                window.release(numbered.sequence(), true);
                pending.done(result);
            }

            @Override
            public void refusedByLog(Failure refusal) {
                window.release(numbered.sequence(), false);
                pending.failed(refusal);
            }

            @Override
            public void failed(Failure failure) {
                window.release(numbered.sequence(), false);
                pending.fail(requests.exception(failure, window.mayBeUsed(numbered.sequence())));
            }
        };
        LeaderTask<R> proposal = new ProposeInSessionTask<>(numbered.encode(), needed, options.results);
        gate.pass(
                needed.version(),
                deadlineNanos,
                reply,
                new RetryingRequest<>(requests.route(), proposal, deadlineNanos, reply).tracedBy(pending)::begin);
        return promise;
    }
}
