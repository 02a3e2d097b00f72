package dev.coracle.effects;

import java.time.Instant;

/**
 * An emitted event with its metadata, as passed to a {@link Publisher}. Events are delivered at least once. A consumer
 * can detect duplicates by storing the greatest ID that it has seen for each combination of source (emitting group) and
 * topic.
 *
 * @param source 16 hexadecimal digits that identify the emitting group. The source does not change when the group is
 *     restored under the same name
 * @param group the name of the emitting group, or an empty string for a standalone {@code Raft}
 * @param id the event's ID, which is the same in every redelivery and increases with each event of the source
 * @param time the {@linkplain Effects#now time} of the command that emitted the event
 * @param value the emitted value
 * @param <T> the type of the value
 */
public record Event<T>(String source, String group, EffectId id, Instant time, T value) {}
