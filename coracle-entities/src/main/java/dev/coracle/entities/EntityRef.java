package dev.coracle.entities;

import dev.coracle.effects.Once;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The way to one entity. Its requests are linearizable, refusals included. A future fails with a {@code RaftException}, whose certainty tells
 * whether a command may have taken effect; see also {@link Refusal#in}. Thread-safe. Later versions may add methods.
 *
 * <p>A request that the type does not list throws {@link IllegalArgumentException}, and any request inside a command or query throws {@link
 * IllegalStateException}.
 *
 * @param <S> the state
 */
public interface EntityRef<S> {
    /** The entity's key. */
    String key();

    /** Runs a command. If its leader fails meanwhile, the outcome may be unknown. */
    <R extends @Nullable Object> CompletableFuture<R> call(Command<S, R> command);

    /**
     * Runs a command once for a request key, whoever repeats it. A repetition within {@link EntityType#keepKeys} gets the first result or refusal,
     * and the call goes on by itself at a new leader. Each entity has its own request keys. A command that has thrown anything else has not used its key.
     */
    <R extends @Nullable Object> CompletableFuture<R> call(Command<S, R> command, Once once);

    /** Runs a query. */
    <R extends @Nullable Object> CompletableFuture<R> query(Query<S, R> query);

    /** Reads the state; empty if the entity does not exist. */
    CompletableFuture<Optional<S>> find();
}
