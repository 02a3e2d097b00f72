package dev.coracle.entities;

import java.time.Instant;
import java.util.Optional;

/**
 * One entity as an operator sees it. The leader prints states and commands with {@code toString}, or in hexadecimal if it cannot decode them, and
 * shortens long texts. They may have any characters. Later versions may add components: use the accessors.
 *
 * @param key the entity's key
 * @param shard the name of its group, such as {@code accounts/3}
 * @param state empty if it does not exist
 * @param timers the first 100 by their names, including parked ones
 * @param parked the first 100 by their ids
 */
public record EntityReport(
        String key, String shard, Optional<String> state, Page<String, Timer> timers, Page<String, ParkedWork> parked) {
    /**
     * A pending timer.
     *
     * @param time when it is due
     * @param command what it runs
     */
    public record Timer(Instant time, String command) {}
}
