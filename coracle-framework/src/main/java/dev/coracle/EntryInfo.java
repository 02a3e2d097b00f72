package dev.coracle;

import dev.coracle.effects.Effects;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The entry of the log that holds a command: for {@link StateMachine#apply(Object, EntryInfo)}. */
public final class EntryInfo {
    /** A time that an entry does not have. */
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

    /** An entry for tests of state machines; {@code time} is null for an entry without one. */
    public static EntryInfo of(long index, @Nullable Instant time) {
        return new EntryInfo(index, time == null ? NO_TIME : time.toEpochMilli(), 0, 0, null);
    }

    /** The same entry with another {@link #requiredLevel}. */
    public EntryInfo withRequiredLevel(int level) {
        return level == requiredLevel
                ? this
                : new EntryInfo(index, timeMillis, level, requiredApplicationVersion, effects);
    }

    /** The same entry with another {@link #requiredApplicationVersion}. */
    public EntryInfo withRequiredApplicationVersion(int version) {
        return version == requiredApplicationVersion
                ? this
                : new EntryInfo(index, timeMillis, requiredLevel, version, effects);
    }

    /** The same entry with {@link #effects}. */
    public EntryInfo withEffects(Effects<?> value) {
        return new EntryInfo(index, timeMillis, requiredLevel, requiredApplicationVersion, value);
    }

    /** What an {@code ActiveStateMachine} gets with this entry's command; empty for other machines. */
    public Optional<Effects<?>> effects() {
        return Optional.ofNullable(effects);
    }

    /** The entry's place in the log: greater than that of all commands before, and the same on every member. */
    public long index() {
        return index;
    }

    /**
     * The calendar's time on the leader when it took the command, to the millisecond; the same on every member. The time of a
     * later command may be earlier, as leaders have different clocks, and clocks are set: do not build a lock on it. Entries
     * of older versions, and those of clusters of raft-rs's dialect, have no time. In a group with effects or keys, a leader whose
     * calendar is far from the majority's gives the majority's time.
     */
    public Optional<Instant> time() {
        return timeMillis == NO_TIME ? Optional.empty() : Optional.of(Instant.ofEpochMilli(timeMillis));
    }

    /**
     * The {@linkplain MemberReport#formatLevel level of Coracle} that the cluster requires at this place in the log, or 0. It is the
     * same on every member, also after a snapshot, and no member of a lower level applies the entry.
     */
    public int requiredLevel() {
        return requiredLevel;
    }

    /**
     * The {@linkplain RaftBuilder#applicationVersion version of the application} that the group's log requires at this entry, or 0. It is
     * the same on every member and in every replay, and no older version applies the entry. So a new rule that depends on it begins at one entry.
     */
    public int requiredApplicationVersion() {
        return requiredApplicationVersion;
    }

    @Override
    public String toString() {
        return "entry " + index + time().map(time -> " of " + time).orElse("");
    }
}
