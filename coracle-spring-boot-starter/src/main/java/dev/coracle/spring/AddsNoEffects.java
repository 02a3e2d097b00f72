package dev.coracle.spring;

import dev.coracle.RaftBuilder;

/**
 * A bean that tells which commands of the state machine bean are still taken at {@code coracle.max-effect-bytes}, as
 * {@link RaftBuilder#addsNoEffects} describes.
 *
 * @param <C> the commands
 */
@FunctionalInterface
public interface AddsNoEffects<C> {
    /** Whether a command never emits, sends or schedules. Must be fast and thread-safe. */
    boolean test(C command);
}
