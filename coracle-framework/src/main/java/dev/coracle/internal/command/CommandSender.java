package dev.coracle.internal.command;

import dev.coracle.Applied;
import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.SessionId;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.request.SessionReply;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.internal.state.Sessions;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Encodes and checks the application's commands and queries, and sends them to the leader. Thread-safe. */
public final class CommandSender<C, R extends @Nullable Object> {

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
     * @param name how texts call a setting
     */
    public record Options<C, R extends @Nullable Object>(
            Codec<C> commands,
            Codec<R> results,
            Consumer<? super C> check,
            LogFormat format,
            Supplier<Long> nonces,
            int maxEntryBytes,

            Function<String, String> name) {}

    private final Options<C, R> options;
    private final PendingRequests requests;

    public CommandSender(Options<C, R> options, PendingRequests requests) {
        this.options = options;
        this.requests = requests;
    }

    public Duration timeout() {
        return requests.timeout();
    }

    // ---- commands

    public CompletableFuture<R> propose(C command, Duration timeout) {
        return send(command, timeout, data -> new ProposeTask<>(data, options.results));
    }

    public CompletableFuture<Applied<R>> proposeWithIndex(C command, Duration timeout) {
        return send(command, timeout, data -> new ProposeWithIndexTask<>(data, options.results));
    }

    /** Has a command's task done, unless the command is refused before. */
    private <T extends @Nullable Object> CompletableFuture<T> send(
            C command, Duration timeout, Function<byte[], LeaderTask<T>> task) {
        byte[] bytes = options.commands.encode(command);
        Failure fault = fault(command, bytes);
        return fault != null
                ? requests.failed(requests.exception(fault))
                : requests.send(task.apply(options.format.wrap(bytes)), bytes.length, timeout);
    }

    public CompletableFuture<R> query(C query, Duration timeout) {
        byte[] bytes = options.commands.encode(query);
        return bytes.length > options.maxEntryBytes
                ? requests.failed(requests.exception(tooLarge(bytes)))
                : requests.send(
                        new QueryTask<>(bytes, options.results, unanswered -> {
                            throw Check.unreachable("a client does not lead");
                        }),
                        bytes.length,
                        timeout);
    }

    /** Why a command does not enter the log; null if it may. */
    private @Nullable Failure fault(C command, byte[] bytes) {
        if (bytes.length > options.maxEntryBytes) {
            return tooLarge(bytes);
        }
        try {
            options.check.accept(command);
            return null;
        } catch (CommandRefusedException e) {
            return new Failure(Failure.Kind.COMMAND_REFUSED, RawNode.NONE, e.getMessage());
        }
    }

    private Failure tooLarge(byte[] command) {
        return new Failure(
                Failure.Kind.TOO_LARGE,
                RawNode.NONE,
                "command: " + command.length + " bytes, must not exceed " + options.name.apply("maxEntryBytes") + " "
                        + options.maxEntryBytes);
    }

    // ---- sessions

    /** @param handle makes the application's view of the new session */
    public <T> CompletableFuture<T> openSession(Function<SessionWindow, T> handle) {
        Promise<T> promise = requests.newPromise();
        PendingRequests.Request<T> answer = requests.newCommand(promise, 0);
        if (answer.isAdmitted()) {
            Reply<SessionId> opened = Replies.onDone(answer, id -> answer.done(handle.apply(SessionWindow.opened(id))));
            new Attempt<>(
                            requests.route(),
                            new OpenSessionTask(options.nonces.get()),
                            requests.deadline(timeout()),
                            opened)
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
     * @param window takes the command's numbers once it is certain that it will be tried; may find no room
     */
    public CompletableFuture<R> propose(C command, Duration timeout, SessionWindow window) {
        byte[] bytes = options.commands.encode(command);
        Failure fault = fault(command, bytes);
        if (fault != null) {
            return requests.failed(requests.exception(fault, window.mayBeUsed(window.next())));
        }
        long deadlineNanos = requests.deadline(timeout);
        Promise<R> promise = requests.newPromise();
        PendingRequests.Request<R> answer = requests.newCommand(promise, bytes.length);
        Failure overload = answer.admit();
        Envelope.InSession numbered = overload == null ? window.take(bytes) : null;
        if (numbered == null) {
            answer.fail(requests.exception(overload == null ? WINDOW_FULL : overload, window.mayBeUsed(window.next())));
            return promise;
        }
        Reply<R> reply = new SessionReply<>() {
            @Override
            public void done(R result) {
                window.leave(numbered.sequence(), true);
                answer.done(result);
            }

            @Override
            public void refusedByLog(Failure refusal) {
                window.leave(numbered.sequence(), false);
                answer.failed(refusal);
            }

            @Override
            public void failed(Failure failure) {
                window.leave(numbered.sequence(), false);
                answer.fail(requests.exception(failure, window.mayBeUsed(numbered.sequence())));
            }
        };
        new Attempt<>(
                        requests.route(),
                        new SessionProposeTask<>(numbered.encode(), options.results),
                        deadlineNanos,
                        reply)
                .begin();
        return promise;
    }
}
