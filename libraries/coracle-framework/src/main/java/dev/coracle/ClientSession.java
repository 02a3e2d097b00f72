package dev.coracle;

import dev.coracle.effects.Once;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.command.SessionSequenceWindow;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client session, which applies each command exactly once by giving it a sequence number (section 6.3 of the Raft
 * thesis). A command is retried on the current leader until its timeout, even if the outcome of an earlier attempt is
 * unknown, and the caller receives the result of the one attempt that was applied. Open a session with
 * {@link Raft#openSession}, or resume one on any member with {@link Raft#session}. This class is thread-safe.
 *
 * <p>Up to 256 commands may be in flight concurrently, and they are applied in the order in which they reach the log.
 * To enforce an order, wait for each command's result before proposing the next.
 *
 * <p>The cluster retains 4,096 sessions and 32 MiB of results. Beyond that, the least recently used session expires;
 * its commands then fail with {@link RaftException.Kind#SESSION_EXPIRED} and are not applied. Results larger than 64
 * KiB are not retained. If the response with such a result is lost, the command fails with
 * {@link RaftException.Kind#RESULT_GONE}, which means that it was applied.
 *
 * <pre>{@code
 * ClientSession<String, Long> session = raft.openSession().join();
 * long count = session.propose("once").join();
 * }</pre>
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 */
public final class ClientSession<C, R extends @Nullable Object> implements Proposer<C, R> {
    private final CommandSender<C, R> commands;
    private final SessionSequenceWindow window;

    ClientSession(CommandSender<C, R> commands, SessionSequenceWindow window) {
        this.commands = commands;
        this.window = window;
    }

    /** Returns this session's ID, with which {@link Raft#session} can resume the session. */
    public SessionId id() {
        return window.id();
    }

    /**
     * Returns the sequence number that the next command will get. To be able to resume after a crash, persist this
     * number together with the command before proposing it.
     */
    public long nextSequence() {
        return window.next();
    }

    /**
     * Replicates a command and applies it exactly once, retrying for up to {@link RaftBuilder#requestTimeout}.
     *
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws IllegalArgumentException if the command cannot be encoded
     */
    @Override
    public CompletableFuture<R> propose(C command) {
        return propose(command, commands.timeout());
    }

    /**
     * Replicates a command and applies it exactly once, retrying until the timeout. If the timeout expires before the
     * outcome is known, the future fails with {@link RaftException.Certainty#UNKNOWN}. The command can then be retried
     * by resuming the session at the same sequence number with {@link Raft#session}. This works only as long as no
     * command with a higher number has been proposed.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws IllegalArgumentException if the command cannot be encoded
     */
    @Override
    public CompletableFuture<R> propose(C command, Duration timeout) {
        return commands.propose(command, timeout, window);
    }

    /**
     * Replicates a command and applies it at most once for the given idempotency key. Duplicates are detected by that
     * key, so the command does not use one of this session's sequence numbers.
     *
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     */
    @Override
    public CompletableFuture<R> propose(C command, Once once) {
        return propose(command, once, commands.timeout());
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        return commands.propose(command, once, timeout);
    }

    /**
     * Permanently closes this session, so that the cluster no longer stores it. Commands that are still in flight may
     * fail.
     *
     * @return a future that completes when the session has been closed
     */
    public CompletableFuture<@Nullable Void> close() {
        return commands.close(id());
    }
}
