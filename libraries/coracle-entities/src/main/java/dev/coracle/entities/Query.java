package dev.coracle.entities;

import org.jspecify.annotations.Nullable;

/**
 * A read-only request to one entity. Implement it as a record. A query sees every command that completed before the
 * query started, and writes nothing to the Raft log.
 *
 * @param <S> the type of the entity's state
 * @param <R> the type of the result, with the same restrictions as for a {@link Command}
 */
public interface Query<S, R extends @Nullable Object> {
    /**
     * Computes this query's result from the entity. The method runs on the shard's leader between batches of commands,
     * so it must be fast.
     *
     * @throws Refusal to reject the query
     */
    R run(EntityView<S> entity);
}
