package dev.coracle.entities;

import dev.coracle.entities.internal.schema.TaskDefinition;
import java.time.Duration;
import java.util.function.BiFunction;

/**
 * The definition of a type of task. A task is work outside Coracle, such as a call to a payment provider. A command
 * starts the task, and its outcome returns to the entity as another command. Instances are immutable, so each
 * configuration method returns a new instance. Create one with {@link #of}; do not implement this interface.
 *
 * <pre>{@code
 * static final Task<Booking, Charge> CHARGE = Task.of("charge", Charge.class);
 * static final EntityType<Booking> TYPE = EntityType.of("bookings", Booking.class, Request.class).task(CHARGE);
 *
 * booking.start("payment", CHARGE, new Charge(card, cents));
 * }</pre>
 *
 * @param <S> the state type of the entities that start the tasks
 * @param <I> the type of a task's input
 * @see TaskHandler
 */
public interface Task<S, I> {
    /**
     * Defines a type of task. Each call defines a distinct type with its own handler, even if the arguments are equal,
     * so keep the result in a constant.
     *
     * @param name the name of the task type: 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning
     *     with a letter or digit. The name must be unique within an entity type
     * @param input any class that {@code Codec.records} supports as a field
     */
    static <S, I> Task<S, I> of(String name, Class<I> input) {
        return TaskDefinition.of(name, input);
    }

    /** Returns the name of this task type. */
    String name();

    /**
     * Returns a copy of this task type with the given time limit for one attempt. An attempt that exceeds the limit is
     * interrupted and counts as failed. The default is 30 seconds, and the maximum is one day.
     */
    Task<S, I> timeout(Duration time);

    /**
     * Returns a copy of this task type with the given maximum number of attempts that one host runs at the same time. Each
     * attempt has its own thread. The default is 16, and the maximum is 1,024.
     */
    Task<S, I> concurrency(int attempts);

    /**
     * Returns a copy of this task type that gives up a task after the given number of failed attempts. By default, a task
     * is retried forever.
     */
    Task<S, I> giveUpAfter(int attempts);

    /**
     * Returns a copy of this task type that gives up a task after the given time. The time is measured from the task's
     * start, and is checked whenever an attempt fails. By default, a task is retried forever.
     */
    Task<S, I> giveUpAfter(Duration time);

    /**
     * Returns a copy of this task type that runs a command on the entity when a task is given up. Without a fallback, such
     * a task is {@linkplain ParkedWork parked} until an operator retries or discards it.
     *
     * @param command creates the command from the task's input and the reason for the last failure. The function must be
     *     quick. If it throws, the task is parked
     */
    Task<S, I> fallback(BiFunction<? super I, String, ? extends Command<S, ?>> command);
}
