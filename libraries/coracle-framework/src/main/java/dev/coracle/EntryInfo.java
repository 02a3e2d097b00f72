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

    /** Returns a copy of this entry with the given minimum data format version ({@link #requiredLevel}). */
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

    /**
     * Returns a copy of this entry with the given {@link #effects} object, through which the entry's command emits
     * events, sends messages and schedules timers.
     */
    public EntryInfo withEffects(Effects<?> value) {
        return new EntryInfo(index, timeMillis, requiredLevel, requiredApplicationVersion, value);
    }

    /**
     * Returns the object through which an {@code ActiveStateMachine} emits events, sends messages and schedules timers
     * while it applies this entry's command. For any other state machine, the result is empty.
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
     * wire protocol.
     *
     * <p>Timestamps are not monotonic, because leaders have different clocks and clocks can be adjusted. Do not base
     * the expiry of a lock on them.
     *
     * <p>If the group uses events, messages, timers or idempotency keys, it also guards against a wrong clock: a leader
     * whose clock is far from the majority's uses the majority's time instead.
     */
    public Optional<Instant> time() {
        return timeMillis == NO_TIME ? Optional.empty() : Optional.of(Instant.ofEpochMilli(timeMillis));
    }

    /**
     * Returns the minimum {@linkplain MemberReport#formatLevel format level} (Coracle's data format version) that the
     * cluster requires of its members at this log entry, or 0 if there is no minimum. The value is the same on every
     * member, even on one that was restored from a snapshot. A member with a lower level never applies this entry.
     */
    public int requiredLevel() {
        return requiredLevel;
    }

    /**
     * Returns the minimum {@linkplain RaftBuilder#applicationVersion application version} that the cluster requires of
     * its members at this log entry, or 0 if there is no minimum.
     *
     * <p>The value is the same on every member and in every replay of the log, and a member with an older version never
     * applies this entry. A state machine can therefore use the value to switch to new behavior at the same entry on
     * all members.
     */
    public int requiredApplicationVersion() {
        return requiredApplicationVersion;
    }

    @Override
    public String toString() {
        return "entry " + index + time().map(time -> " of " + time).orElse("");
    }
}
