package dev.coracle.effects;

import java.time.Instant;

/**
 * An event as its {@link Publisher} gets it. A receiver drops repetitions by keeping the greatest id for each source and topic.
 *
 * @param source identifies the group that has emitted it, in 16 hexadecimal digits. A restore under the same name keeps it
 * @param group the name of that group; empty for a single {@code Raft}
 * @param id the same in each repetition, and greater for each later event of that source
 * @param time the {@linkplain Effects#now time} of its command
 * @param value what the command has emitted
 * @param <T> the type of the topic
 */
public record Event<T>(String source, String group, EffectId id, Instant time, T value) {}
