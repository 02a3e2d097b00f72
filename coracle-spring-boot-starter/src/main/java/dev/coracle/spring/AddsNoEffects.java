package dev.coracle.spring;

import dev.coracle.RaftBuilder;

/**
 * A bean that identifies the commands of the state machine bean that add no events, messages or timers. Such commands
 * are still accepted when {@code coracle.max-effect-bytes} is reached. See {@link RaftBuilder#addsNoEffects}.
 *
 * @param <C> the command type
 */
@FunctionalInterface
public interface AddsNoEffects<C> {
    /**
     * Returns whether a command never emits an event, sends a message or schedules a timer. Must be fast and
     * thread-safe.
     */
    boolean test(C command);
}
