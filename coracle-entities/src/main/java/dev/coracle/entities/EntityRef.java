package dev.coracle.entities;

import dev.coracle.effects.Once;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A reference to one entity, through which commands and queries are sent. All requests are linearizable, including
 * those that are refused. Implementations are thread-safe. Later versions may add methods.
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
}
