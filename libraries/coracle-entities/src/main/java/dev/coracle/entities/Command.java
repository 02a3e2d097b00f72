package dev.coracle.entities;

import org.jspecify.annotations.Nullable;

/**
 * A request that changes one entity in a single transaction. Implement it as a record.
 *
 * <p>Only the leader of the entity's shard runs a command, and the other replicas receive the changes that the command
 * made. A command may therefore use clocks and random numbers, and its code may change in any release. Do not remove a
 * command's class while a pending timer or message still contains it.
 *
 * @param <S> the type of the entity's state
 * @param <R> the type of the result: {@code Void}, or any type that {@code Codec.records} supports as a field
 */
public interface Command<S, R extends @Nullable Object> {
    /**
     * Runs this command on an entity. The changes are committed atomically if this method returns, and rolled back if
     * it throws. The method must be fast and have no side effects outside the entity, because a run may be discarded
     * and retried.
     *
     * <p>An exception other than {@link Refusal} fails the caller's future with a {@code RaftException} of kind
     * {@code APPLICATION}. If the command runs as a timer or a message, such an exception {@linkplain ParkedWork parks}
     * it for a later retry.
     *
     * @return the result for the caller
     * @throws Refusal to reject the command
     */
    R run(Entity<S> entity);
}
