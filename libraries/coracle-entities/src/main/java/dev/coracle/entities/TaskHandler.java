package dev.coracle.entities;

import org.jspecify.annotations.Nullable;

/**
 * Performs the {@linkplain Task tasks} of one type. Register a handler on every host with {@link EntityHost#handler}.
 *
 * @param <S> the state type of the entities that start the tasks
 * @param <I> the type of a task's input
 */
@FunctionalInterface
public interface TaskHandler<S, I> {
    /**
     * Makes one attempt at a task. This method runs on a thread of its own, after the command that started the task has
     * committed, and may block.
     *
     * <p>A task is attempted at least once, and two attempts may overlap after a timeout or a failover. Pass
     * {@link TaskAttempt#idempotencyKey} to the other system, so that the other system performs the work only once.
     *
     * @return the command to run on the entity, or null if the entity needs none. At most one of the commands that a
     *     task's attempts return takes effect. The command's result is ignored, and a refusal is logged
     * @throws Exception to fail the attempt, which is retried with backoff
     */
    @Nullable
    Command<S, ?> run(I input, TaskAttempt attempt) throws Exception;
}
