package dev.coracle;

import dev.coracle.effects.Once;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Submits commands to a cluster for replication. Members, clients and sessions all implement this interface. Code that
 * only proposes commands can depend on it, and can then be tested without a cluster.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 */
public interface Proposer<C, R extends @Nullable Object> {
    /**
     * Replicates a command and applies it to the state machine, using the implementation's default timeout.
     *
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws IllegalArgumentException if the command cannot be encoded
     */
    CompletableFuture<R> propose(C command);

    /**
     * Replicates a command and applies it to the state machine, using the given timeout.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws IllegalArgumentException if the command cannot be encoded
     */
    CompletableFuture<R> propose(C command, Duration timeout);

    /**
     * Replicates a command and applies it at most once for the given idempotency key (request key), using the default
     * timeout. After a failure, the command can be retried through any member or client, and a duplicate receives the
     * original result. All members must run a Coracle version that supports idempotency keys.
     *
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws UnsupportedOperationException in the default implementation; Coracle's implementations override it
     */
    default CompletableFuture<R> propose(C command, Once once) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support idempotency keys");
    }

    /**
     * Replicates a command and applies it at most once for the given idempotency key (request key), using the given
     * timeout. A retry with the same key receives the original result.
     *
     * @param timeout the maximum time to wait. It must be greater than 0, and much shorter than the time for which the
     *     cluster retains idempotency keys ({@code keepKeys})
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws UnsupportedOperationException in the default implementation; Coracle's implementations override it
     */
    default CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support idempotency keys");
    }
}
