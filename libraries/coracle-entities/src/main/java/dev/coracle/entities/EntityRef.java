package dev.coracle.entities;

import dev.coracle.effects.Once;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A reference to one entity, through which commands and queries are sent. By default, all requests are linearizable,
 * including those that are refused. Implementations are thread-safe. Later versions may add methods.
 *
 * <p>A failed future completes with a {@code RaftException}, which tells whether a command may have taken effect. Use
 * {@link Refusal#in} to find out whether the entity refused the request.
 *
 * <p>The methods throw {@link IllegalArgumentException} for a request class that the entity type does not declare, and
 * {@link IllegalStateException} if they are called from inside a command or query.
 *
 * @param <S> the type of the entity's state
 */
public interface EntityRef<S> {
    /** Returns the key that identifies the entity. */
    String key();

    /**
     * Runs a command on the entity. If the shard's leader fails during the call, the outcome may be unknown; pass an
     * idempotency key to make retries safe.
     *
     * @return a future that completes with the command's result
     */
    <R extends @Nullable Object> CompletableFuture<R> call(Command<S, R> command);

    /**
     * Runs a command on the entity at most once for the given idempotency key (request key), no matter which client
     * retries it. A retry within {@link EntityType#keepKeys} receives the original result or refusal. After a leader
     * change, the call is retried automatically.
     *
     * <p>Idempotency keys are scoped to one entity. If the command throws an exception other than {@link Refusal}, the
     * idempotency key is not recorded, so a retry runs the command again.
     *
     * @return a future that completes with the command's result
     */
    <R extends @Nullable Object> CompletableFuture<R> call(Command<S, R> command, Once once);

    /**
     * Runs a read-only query on the entity.
     *
     * @return a future that completes with the query's result
     */
    <R extends @Nullable Object> CompletableFuture<R> query(Query<S, R> query);

    /**
     * Reads the entity's current state.
     *
     * @return a future that completes with the state, or with an empty optional if the entity does not exist
     */
    CompletableFuture<Optional<S>> find();

    /**
     * Waits until the entity exists and its state satisfies a condition. The first state that is tested includes every
     * command that had completed before this call. Later states may be skipped, so wait for a condition that stays
     * true. The wait holds no thread, continues after a leader change, and ends if the future is cancelled.
     *
     * <p>The future fails with a {@code RaftException} of kind {@code TIMED_OUT} after the timeout, and of kind
     * {@code OVERLOADED} if the host or client already has 10,000 waits for the entity's shard. If the condition throws,
     * the future fails with that exception. The certainty of a failure says nothing about earlier commands.
     *
     * @param condition a test of the state. It runs on the callback threads of the host or client, and must not block
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with a committed state that satisfies the condition
     */
    default CompletableFuture<S> await(Predicate<? super S> condition, Duration timeout) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement await");
    }
}
