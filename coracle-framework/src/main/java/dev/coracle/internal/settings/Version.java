package dev.coracle.internal.settings;

import dev.coracle.Codec;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * What a member can read, or what a command needs of every member.
 *
 * <p>Release 86047c16 has no flag for the disk. It writes level 3 on disk as 4, and would take every higher number for a
 * machine on disk too. So there is no level 4, and this class has two encodings: a <em>statement</em>, which that release
 * may read at any time, and a <em>requirement</em>, which from level 5 on is stored only after that release is gone.
 *
 * @param level Coracle's level, which rises with each release that adds a format; never 4
 * @param onDisk whether the state machine is on disk, and thus reads checkpoints
 * @param application the application's version; 0 if it sets none
 */
public record Version(int level, boolean onDisk, int application) {
    public static final Version NONE = new Version(0, 0);

    /** The level of release 7b47f5f, which reports no status. */
    public static final int FIRST_LEVEL = 1;

    /** The level of release 50d68251. */
    public static final int SECOND_LEVEL = 2;

    /** The first level whose members state their version, and thus the lowest that a cluster can require. */
    public static final int STATED_LEVEL = 3;

    /** The first level that is encoded with a flag for the disk. */
    public static final int FLAGGED_LEVEL = 5;

    /** The level of this code. */
    public static final int LEVEL = 9;

    /** The number that stands for level 3 on disk where there is no flag. */
    public static final int STATED_ON_DISK = 4;

    /** What checkpoints need. */
    public static final Version CHECKPOINTS = new Version(STATED_LEVEL, true, 0);

    /** What effects and keys need. */
    public static final Version EFFECTS = new Version(6, false, 0);

    /** What hosts need to run groups on only some of them. */
    public static final Version PLACEMENT = new Version(7, false, 0);

    /** What a group needs to record its effects in its log, by which a changed application is detected. */
    public static final Version RECORDED_EFFECTS = new Version(8, false, 0);

    /** The version that normalizes the effects of each command before their digest, and that guards new formats of entities. */
    public static final Version NORMALIZED_EFFECTS = new Version(9, false, 0);

    /** What hosts and their groups require from their first entry. It is part of their snapshots, so it never changes. */
    public static Version ofHosts(boolean onDisk) {
        return new Version(FLAGGED_LEVEL, onDisk, 0);
    }

    /** The version of a number without a flag. */
    public Version(int number, int application) {
        this(number == STATED_ON_DISK ? STATED_LEVEL : number, number == STATED_ON_DISK, application);
    }

    /** What a command needs, from its codec and the numbers that the application's functions return for it. */
    public static <C> Version needed(C command, Codec<C> codec, int level, int application) {
        Version needed = needed(level, application);
        return codec instanceof Codec.Leveled<C> leveled ? needed.max(needed(leveled.levelOf(command), 0)) : needed;
    }

    private static Version needed(int level, int application) {
        if (level < 0 || application < 0) {
            throw new IllegalArgumentException((level < 0 ? "commandLevel: " + level : "commandVersion: " + application)
                    + " must not be negative; return 0 for a command that every member can apply");
        }
        if (application > 0) {
            return new Version(Math.max(level, STATED_LEVEL), application);
        }
        return level <= FIRST_LEVEL ? NONE : new Version(level, 0);
    }

    public boolean isNone() {
        return NONE.covers(this);
    }

    public boolean covers(Version other) {
        return level >= other.level && (onDisk || !other.onDisk) && application >= other.application;
    }

    public boolean hasCheckpointsUnlike(Version other) {
        return onDisk && !other.onDisk;
    }

    /** The lowest version that covers both. */
    public Version max(Version other) {
        return new Version(
                Math.max(level, other.level), onDisk || other.onDisk, Math.max(application, other.application));
    }

    /** Whether a requirement of this version has the forms that release 86047c16 cannot read. */
    public boolean isFlagged() {
        return level >= FLAGGED_LEVEL;
    }

    /** The level as a requirement has it. */
    public int number() {
        return onDisk && !isFlagged() ? STATED_ON_DISK : level;
    }

    /** The level as the first part of a statement has it, which claims no more than level 3. */
    public int statedNumber() {
        return onDisk ? STATED_ON_DISK : Math.min(level, STATED_LEVEL);
    }

    /** Writes a requirement. */
    public ByteWriter write(ByteWriter out) {
        out.int32(number()).int32(application);
        return isFlagged() ? out.int8(onDisk ? 1 : 0) : out;
    }

    /** Reads a requirement, or the first part of a statement. An older member that relays a requirement drops its flag. */
    public static Version read(ByteReader in) throws MalformedException {
        Version version = new Version(in.int32("level"), in.int32("application"));
        ByteReader.require(version.covers(NONE), "version", version + " must not be negative");
        return version.isFlagged() && in.hasMore()
                ? new Version(version.level, in.int8("onDisk") != 0, version.application)
                : version;
    }

    /** Writes the first part of a statement. */
    public ByteWriter writeStated(ByteWriter out) {
        return out.int32(statedNumber()).int32(application);
    }

    /** Writes the second part of a statement, behind all that release 86047c16 reads. */
    public ByteWriter writeLevel(ByteWriter out) {
        return out.int32(level).int8(onDisk ? 1 : 0);
    }

    /** Completes the first part of a statement with the second, if the member has sent one. */
    public Version readLevel(ByteReader in) throws MalformedException {
        if (!in.hasMore()) {
            return this;
        }
        int stated = in.int32("level");
        ByteReader.require(stated >= 0 && stated != STATED_ON_DISK, "level", stated + " is no level");
        return new Version(stated, in.int8("onDisk") != 0, application);
    }

    /** Says what a member of this version has instead of a version that it does not cover. */
    public String shortOf(Version needed) {
        if (needed.hasCheckpointsUnlike(this)) {
            return "its state machine on the heap";
        }
        return level < needed.level ? "Coracle level " + level : "application version " + application;
    }

    @Override
    public String toString() {
        String coracle = "Coracle level " + number() + (onDisk ? " (a DiskStateMachine)" : "");
        return application == 0 && number() != STATED_LEVEL
                ? coracle
                : "application version " + application + (number() == STATED_LEVEL ? "" : " at " + coracle);
    }
}
