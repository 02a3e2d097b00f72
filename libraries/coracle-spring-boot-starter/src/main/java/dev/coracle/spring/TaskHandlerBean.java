package dev.coracle.spring;

import dev.coracle.entities.Command;
import dev.coracle.entities.Task;
import dev.coracle.entities.TaskAttempt;
import dev.coracle.entities.TaskHandler;
import org.jspecify.annotations.Nullable;

/**
 * A bean that runs one type of background task on behalf of entities. Coracle calls the bean only after all singleton
 * beans exist, so the bean may depend on any other bean, including an {@code Entities} client. No task attempt starts
 * after the application context has begun to close.
 *
 * @param <S> the state type of the entities that start the tasks
 * @param <I> the type of a task's input
 */
public interface TaskHandlerBean<S, I> extends TaskHandler<S, I> {
    /** Returns the type of task that this bean performs. */
    Task<S, I> task();

    /** Returns a bean that passes the tasks of the given type to a handler, typically a lambda. */
    static <S, I> TaskHandlerBean<S, I> of(Task<S, I> task, TaskHandler<S, I> handler) {
        return new TaskHandlerBean<>() {
            @Override
            public Task<S, I> task() {
                return task;
            }

            @Override
            public @Nullable Command<S, ?> run(I input, TaskAttempt attempt) throws Exception {
                return handler.run(input, attempt);
            }
        };
    }
}
