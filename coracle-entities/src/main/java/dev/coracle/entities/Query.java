package dev.coracle.entities;

import org.jspecify.annotations.Nullable;

/**
 * A record that reads one entity. It sees every command that was completed before it began, and writes nothing to the log.
 *
 * @param <S> the entity's state
 * @param <R> the result, as for a {@link Command}
 */
public interface Query<S, R extends @Nullable Object> {
    /**
     * Computes the result on the leader, between two batches of commands. It must be quick.
     *
     * @throws Refusal to refuse the query
     */
    R run(EntityView<S> entity);
}
