package dev.coracle.entities;

import java.time.Instant;
import java.util.Optional;

/**
 * A printable description of one entity, for operators. The leader formats states and commands with {@code toString},
 * or in hexadecimal if it cannot decode them, and truncates long strings. The strings may contain any characters. Later
 * versions may add record components, so use the accessors rather than the constructor or record patterns.
 *
 * @param key the entity's key
 * @param shard the name of the entity's shard, such as {@code accounts/3}
 * @param state the entity's state, or empty if the entity does not exist
 * @param timers the entity's first 100 timers, keyed by name, including failed and paused ones
 * @param parked the entity's first 100 failed or paused timers and messages, keyed by ID
 */
public record EntityReport(
        String key, String shard, Optional<String> state, Page<String, Timer> timers, Page<String, ParkedWork> parked) {
    /**
     * A pending timer of an entity.
     *
     * @param time the time at which the timer is due
     * @param command the command that the timer runs, in printable form
     */
    public record Timer(Instant time, String command) {}
}
