package dev.coracle.internal.foundation.settings;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.extension.LeveledCodec;
import dev.coracle.transport.tcp.internal.spi.Handshake;

/**
 * A version, which describes either the formats that a member can read, or the formats that a command requires every
 * member to read.
 *
 * <p>The formats of level 3 have no separate flag for disk-based state machines, and encode "level 3, on disk" as 4.
 * Level 4 is therefore skipped, and this class has two encodings. A member's own version begins with the fields of
 * level 3, and its real level follows later. The cluster's minimum version has a separate flag from level 5 on.
 *
 * @param level Coracle's format version, which increases with each release that adds a format, and is never 4
 * @param onDisk whether the state machine is disk-based, and can therefore read checkpoints
 * @param application the application's version, or 0 if it sets none
 */
public record CompatibilityVersion(int level, boolean onDisk, int application) {
    public static final CompatibilityVersion NONE = new CompatibilityVersion(0, 0);

    /**
     * The first level at which members report their version to each other. It is also the lowest level that a cluster
     * can require, because a requirement cannot be enforced without those reports.
     */
    public static final int STATED_LEVEL = 3;

    /** The first level in which an encoded version has a separate flag for disk-based state machines. */
    public static final int FLAGGED_LEVEL = 5;

    /** The newest version of the data and wire formats (the format level) that this release supports. */
    public static final int LEVEL = Handshake.LEVEL;

    /** The number of this release. It is only shown to operators, and several releases can have the same level. */
    public static final int RELEASE = 11;

    /**
     * The special version number with which older encodings express "format version 3, with a disk-based state
     * machine". Those encodings have no separate flag for such state machines.
     */
    public static final int STATED_ON_DISK = 4;

    /** The minimum version that can read checkpoints (snapshots made of files). */
    public static final CompatibilityVersion CHECKPOINTS = new CompatibilityVersion(STATED_LEVEL, true, 0);

    /** The minimum version that supports effects and idempotency keys. */
    public static final CompatibilityVersion EFFECTS = new CompatibilityVersion(6, false, 0);

    /** The minimum version for running a group on only some of the hosts. */
    public static final CompatibilityVersion PLACEMENT = new CompatibilityVersion(7, false, 0);

    /**
     * The minimum version that logs digests of a group's effects. The digests reveal changes in the application's
     * behavior.
     */
    public static final CompatibilityVersion RECORDED_EFFECTS = new CompatibilityVersion(8, false, 0);

    /**
     * The minimum version at which each command's effects are sorted before their checksum is computed. The entities
     * module also needs this version to store each value together with its schema ID.
     */
    public static final CompatibilityVersion NORMALIZED_EFFECTS = new CompatibilityVersion(9, false, 0);

    /** The minimum version for converted events, indexes, suspended tasks and rehearsals. */
    public static final CompatibilityVersion LEVEL_10 = new CompatibilityVersion(10, false, 0);

    /** The minimum version for logged outcomes, and the other formats and replicated rules of release 11. */
    public static final CompatibilityVersion LEVEL_11 = new CompatibilityVersion(11, false, 0);

    /**
     * Returns the initial minimum version of a cluster of multi-group hosts, and of each of its groups. The value is
     * stored in snapshots, so it must never change.
     */
    public static CompatibilityVersion ofHosts(boolean onDisk) {
        return new CompatibilityVersion(FLAGGED_LEVEL, onDisk, 0);
    }

    /**
     * Creates a version from the older encoding, which has a single number instead of a format level and an {@code
     * onDisk} flag. The number 4 means format version 3 with a disk-based state machine. Any other number is the format
     * version itself, with a state machine on the heap.
     */
    public CompatibilityVersion(int number, int application) {
        this(number == STATED_ON_DISK ? STATED_LEVEL : number, number == STATED_ON_DISK, application);
    }

    /**
     * Returns the minimum version that all members need in order to apply a command. The result covers the given format
     * level and application version, which the application has declared for the command. It also covers any format
     * level that the codec needs to encode the command.
     */
    public static <C> CompatibilityVersion needed(C command, Codec<C> codec, int level, int application) {
        CompatibilityVersion needed = needed(level, application);
        return codec instanceof LeveledCodec<C> leveled ? needed.max(needed(leveled.levelOf(command), 0)) : needed;
    }

    private static CompatibilityVersion needed(int level, int application) {
        if (level < 0 || application < 0) {
            throw new IllegalArgumentException((level < 0 ? "commandLevel: " + level : "commandVersion: " + application)
                    + " must not be negative; return 0 for a command that every member can apply");
        }
        if (application > 0) {
            return new CompatibilityVersion(Math.max(level, STATED_LEVEL), application);
        }
        return level < STATED_LEVEL ? NONE : new CompatibilityVersion(level, 0);
    }

    public boolean isNone() {
        return NONE.covers(this);
    }

    public boolean covers(CompatibilityVersion other) {
        return level >= other.level && (onDisk || !other.onDisk) && application >= other.application;
    }

    public boolean hasCheckpointsUnlike(CompatibilityVersion other) {
        return onDisk && !other.onDisk;
    }

    /** Returns the lowest version that satisfies both this version and {@code other}. */
    public CompatibilityVersion max(CompatibilityVersion other) {
        return new CompatibilityVersion(
                Math.max(level, other.level), onDisk || other.onDisk, Math.max(application, other.application));
    }

    /**
     * Returns whether {@link #write} encodes {@code onDisk} as a separate byte, which it does from level 5 on.
     */
    public boolean isFlagged() {
        return level >= FLAGGED_LEVEL;
    }

    /**
     * Returns the number that {@link #write} stores for the level. This is normally the level itself. Below level 5 the
     * encoding has no separate {@code onDisk} flag, so a disk-based state machine is stored as the number 4.
     */
    public int number() {
        return onDisk && !isFlagged() ? STATED_ON_DISK : level;
    }

    /**
     * Returns the level in the encoding of level 3, which has only the levels 1 to 3, and uses 4 to mean a disk-based
     * state machine. The result is therefore 4 if {@code onDisk} is true, and otherwise the level capped at 3.
     */
    private int statedNumber() {
        return onDisk ? STATED_ON_DISK : Math.min(level, STATED_LEVEL);
    }

    /** Writes this version in the encoding that is used for a cluster's minimum required version. */
    public ByteWriter write(ByteWriter out) {
        out.int32(number()).int32(application);
        return isFlagged() ? out.int8(onDisk ? 1 : 0) : out;
    }

    /**
     * Reads a version that was written by {@link #write} or {@link #writeStated}. The trailing {@code onDisk} byte may
     * be missing, because a member of an older release drops that byte when it forwards a version.
     */
    public static CompatibilityVersion read(ByteReader in) throws MalformedException {
        CompatibilityVersion version = new CompatibilityVersion(in.int32("level"), in.int32("application"));
        ByteReader.require(version.covers(NONE), "version", version + " must not be negative");
        return version.isFlagged() && in.hasMore()
                ? new CompatibilityVersion(version.level, in.int8("onDisk") != 0, version.application)
                : version;
    }

    /**
     * Writes the first part of a member's version report, in the encoding of level 3.
     * {@link #writeLevel} writes the second part.
     */
    public ByteWriter writeStated(ByteWriter out) {
        return out.int32(statedNumber()).int32(application);
    }

    /**
     * Writes the actual format level and the {@code onDisk} flag, which {@link #writeStated} cannot fully express. These
     * fields follow all those that a message has at level 3.
     */
    public ByteWriter writeLevel(ByteWriter out) {
        return out.int32(level).int8(onDisk ? 1 : 0);
    }

    /**
     * Reads the format level and the flag for state on disk, and returns this version updated with them. Returns this
     * version unchanged if the sender omitted those fields.
     */
    public CompatibilityVersion readLevel(ByteReader in) throws MalformedException {
        if (!in.hasMore()) {
            return this;
        }
        int stated = in.int32("level");
        ByteReader.require(stated >= 0 && stated != STATED_ON_DISK, "level", stated + " is not a valid level");
        return new CompatibilityVersion(stated, in.int8("onDisk") != 0, application);
    }

    /** Returns the features that need this version, as the plural subject of an error message. */
    public String features() {
        if (application > 0) {
            return "the commands of application version " + application;
        } else if (onDisk) {
            return "state machines on disk";
        } else if (level == EFFECTS.level) {
            return "idempotency keys, events, timers and messages";
        }
        return level == PLACEMENT.level
                ? "replica counts and changes of groups"
                : "the formats of Coracle level " + level;
    }

    /**
     * Returns a phrase for error messages that describes why this version does not satisfy {@code needed}, such as "its
     * state machine on the heap".
     */
    public String shortOf(CompatibilityVersion needed) {
        if (needed.hasCheckpointsUnlike(this)) {
            return "its state machine on the heap";
        }
        return level < needed.level ? "Coracle level " + level : "application version " + application;
    }

    @Override
    public String toString() {
        if (equals(CHECKPOINTS)) {
            return "a DiskStateMachine";
        }
        String coracle = "Coracle level " + level + (onDisk ? " (a DiskStateMachine)" : "");
        return application == 0 && number() != STATED_LEVEL
                ? coracle
                : "application version " + application + (number() == STATED_LEVEL ? "" : " at " + coracle);
    }
}
