package dev.coracle.spring;

import dev.coracle.RaftBuilder;

/**
 * A bean that tells which of the state machine's commands never emit events, send messages or schedule timers. Such
 * commands are still accepted when the pending events, messages and timers have reached the memory limit
 * {@code coracle.max-effect-bytes}. See {@link RaftBuilder#addsNoEffects}.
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
