package dev.coracle;

import dev.coracle.effects.Once;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Takes commands for the cluster: a member, a client, or a session of either. Code that only proposes takes this type, so that
 * its tests need no cluster.
 *
 * @param <C> the commands
 * @param <R> the results
 */
public interface Proposer<C, R extends @Nullable Object> {
    /**
     * Replicates a command, within the default time of the implementation; gives what {@code apply} returned for it, or fails
     * with a {@link RaftException}.
     *
     * @throws IllegalArgumentException if the codec refuses the command
     */
    CompletableFuture<R> propose(C command);

    /**
     * Replicates a command; gives what {@code apply} returned for it, or fails with a {@link RaftException}.
     *
     * @param timeout how long it may take, greater than 0
     * @throws IllegalArgumentException if the codec refuses the command
     */
    CompletableFuture<R> propose(C command, Duration timeout);

    /**
     * Replicates a command unless one with its key has been applied; otherwise as {@link #propose(Object)}. After a failure it can
     * be repeated through any member or client, and then gives the first result. All members need this level of Coracle.
     *
     * @throws UnsupportedOperationException by default; Coracle's own proposers implement it
     */
    default CompletableFuture<R> propose(C command, Once once) {
        throw new UnsupportedOperationException(getClass().getName() + " does not take commands with keys");
    }

    /**
     * The same within a time, which should be well below {@code keepKeys}.
     *
     * @param timeout how long it may take, greater than 0
     * @throws UnsupportedOperationException by default; Coracle's own proposers implement it
     */
    default CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        throw new UnsupportedOperationException(getClass().getName() + " does not take commands with keys");
    }
}
