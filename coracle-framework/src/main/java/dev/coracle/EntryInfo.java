package dev.coracle;

import dev.coracle.effects.Effects;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Metadata of the log entry that contains a command, such as its index and timestamp. It is passed to
 * {@link StateMachine#apply(Object, EntryInfo)}.
 */
public final class EntryInfo {
    /** The value of {@code timeMillis} for an entry without a timestamp. */
    private static final long NO_TIME = Long.MIN_VALUE;

    private final long index;
    private final long timeMillis;
    private final int requiredLevel;
    private final int requiredApplicationVersion;

    private final @Nullable Effects<?> effects;

    private EntryInfo(
            long index,
            long timeMillis,
            int requiredLevel,
            int requiredApplicationVersion,
            @Nullable Effects<?> effects) {
        this.effects = effects;
        this.index = index;
        this.timeMillis = timeMillis;
        this.requiredLevel = requiredLevel;
        this.requiredApplicationVersion = requiredApplicationVersion;
    }

    /**
     * Creates entry metadata for testing a state machine.
     *
     * @param time the entry's timestamp, or null for an entry without one
     */
    public static EntryInfo of(long index, @Nullable Instant time) {
        return new EntryInfo(index, time == null ? NO_TIME : time.toEpochMilli(), 0, 0, null);
    }

    /** Returns a copy of this entry with the given {@link #requiredLevel}. */
    public EntryInfo withRequiredLevel(int level) {
        return level == requiredLevel
                ? this
                : new EntryInfo(index, timeMillis, level, requiredApplicationVersion, effects);
    }

    /** Returns a copy of this entry with the given {@link #requiredApplicationVersion}. */
    public EntryInfo withRequiredApplicationVersion(int version) {
        return version == requiredApplicationVersion
                ? this
                : new EntryInfo(index, timeMillis, requiredLevel, version, effects);
    }

    /** Returns a copy of this entry that carries the given {@link #effects}. */
    public EntryInfo withEffects(Effects<?> value) {
        return new EntryInfo(index, timeMillis, requiredLevel, requiredApplicationVersion, value);
    }

    /**
     * Returns the {@code Effects} that an {@code ActiveStateMachine} receives with this entry's command, or an empty
     * optional for any other state machine.
     */
    public Optional<Effects<?>> effects() {
        return Optional.ofNullable(effects);
    }

    /**
     * Returns the entry's log index, which is the same on every member and greater than the index of all earlier
     * commands.
     */
    public long index() {
        return index;
    }

    /**
     * Returns the leader's wall-clock time when it accepted the command, with millisecond precision. The timestamp is
     * the same on every member. It is absent in entries written by older versions, and in clusters that use the raft-rs
     * dialect.
     *
     * <p>Timestamps are not monotonic, because leaders have different clocks and clocks can be adjusted, so do not base
     * a lock on them. In a group that uses effects or idempotency keys, a leader whose clock is far from the majority's
     * uses the majority's time instead.
     */
    public Optional<Instant> time() {
        return timeMillis == NO_TIME ? Optional.empty() : Optional.of(Instant.ofEpochMilli(timeMillis));
    }

    /**
     * Returns the {@linkplain MemberReport#formatLevel format level} of Coracle that the cluster requires at this log
     * entry, or 0 if there is none. The value is the same on every member, even after a snapshot, and no member with a
     * lower level applies the entry.
     */
    public int requiredLevel() {
        return requiredLevel;
    }

    /**
     * Returns the {@linkplain RaftBuilder#applicationVersion application version} that the cluster requires at this log
     * entry, or 0 if there is none. The value is the same on every member and in every replay, and no older version
     * applies the entry. A state machine can therefore use it to switch to new behavior at the same entry on all
     * members.
     */
    public int requiredApplicationVersion() {
        return requiredApplicationVersion;
    }

    @Override
    public String toString() {
        return "entry " + index + time().map(time -> " of " + time).orElse("");
    }
}
