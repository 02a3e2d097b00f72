package dev.coracle.entities;

import org.jspecify.annotations.Nullable;

/**
 * A record that changes one entity. Only the leader of the entity's shard runs it, and the others get what it wrote. So it may use clocks and
 * random numbers, and any release may change its rule. Its record must stay while a timer or a message has it.
 *
 * @param <S> the entity's state
 * @param <R> the result: {@code Void}, or any type that a component of {@code Codec.records} may have
 */
public interface Command<S, R extends @Nullable Object> {
    /**
     * Makes the changes, which count together if it returns, and not at all if it throws. It must be quick, and must cause nothing outside the
     * entity, since a run may be discarded and repeated.
     *
     * <p>Any exception but a refusal fails a call as {@code APPLICATION}, and {@linkplain ParkedWork parks} a timer or a message.
     *
     * @throws Refusal to refuse the command
     */
    R run(Entity<S> entity);
}
