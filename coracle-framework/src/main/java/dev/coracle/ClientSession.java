package dev.coracle;

import dev.coracle.effects.Once;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.command.SessionWindow;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client of the cluster that proposes by number (thesis §6.3). Whatever is proposed here is tried until the deadline,
 * at whichever member leads, also when nobody knows whether an earlier try was successful; it is applied exactly once all
 * the same, and the result is that of the one application. Opened by {@link Raft#openSession}, and taken up again on any
 * member by {@link Raft#session}. Any thread may call.
 *
 * <p>Up to 256 commands may be under way at once; they are applied in whatever order they reach the log. If
 * you need an order, wait for the answer to each command.
 *
 * <p>The cluster keeps 4,096 sessions and 32 MiB of results. When there are more, the session that was not used for
 * longest expires: what is proposed in it fails with {@link RaftException.Kind#SESSION_EXPIRED} and is not applied. A
 * result of more than 64 KiB is not kept: if the first answer is lost, the command fails with {@link
 * RaftException.Kind#RESULT_GONE}, which says that it was applied.
 *
 * <pre>{@code
 * ClientSession<String, Long> session = raft.openSession().join();
 * long count = session.propose("once").join();
 * }</pre>
 *
 * @param <C> the commands
 * @param <R> the results
 */
public final class ClientSession<C, R extends @Nullable Object> implements Proposer<C, R> {
    private final CommandSender<C, R> commands;
    private final SessionWindow window;

    ClientSession(CommandSender<C, R> commands, SessionWindow window) {
        this.commands = commands;
        this.window = window;
    }

    /** The session's name, for {@link Raft#session}. */
    public SessionId id() {
        return window.id();
    }

    /**
     * The number that the next command gets. To continue after a crash, store this number with the command before you
     * propose it.
     */
    public long nextSequence() {
        return window.next();
    }

    /**
     * Replicates a command, exactly once, within {@link RaftBuilder#requestTimeout}; gives what {@code apply} returned.
     *
     * @throws IllegalArgumentException if the codec refuses the command
     */
    @Override
    public CompletableFuture<R> propose(C command) {
        return propose(command, commands.timeout());
    }

    /**
     * Replicates a command, exactly once; gives what {@code apply} returned for it. If the deadline passes before it is
     * certain what became of it, the future fails with {@link RaftException.Certainty#UNKNOWN}: as long as no command
     * with a higher number was proposed since, it can be tried on under its own number by {@link Raft#session}.
     *
     * @param timeout how long it may take, greater than 0
     * @throws IllegalArgumentException if the codec refuses the command
     */
    @Override
    public CompletableFuture<R> propose(C command, Duration timeout) {
        return commands.propose(command, timeout, window);
    }

    /** The key takes the place of a sequence number, so the command is no part of this session. */
    @Override
    public CompletableFuture<R> propose(C command, Once once) {
        return propose(command, once, commands.timeout());
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        return commands.propose(command, once, timeout);
    }

    /** Closes the session for good, so that its place is free; done when it is. Commands under way may fail. */
    public CompletableFuture<@Nullable Void> close() {
        return commands.close(id());
    }
}
