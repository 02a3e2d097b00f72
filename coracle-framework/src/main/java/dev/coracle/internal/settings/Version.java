package dev.coracle.internal.settings;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * What a member can read, or what a command needs of every member.
 *
 * @param level Coracle's level, which rises with each release that adds a format
 * @param application the application's version; 0 if it sets none
 */
public record Version(int level, int application) {
    public static final Version NONE = new Version(0, 0);

    /** The level of release 7b47f5f, which reports no status. */
    public static final int FIRST_LEVEL = 1;

    /** The level of release 50d68251. */
    public static final int SECOND_LEVEL = 2;

    /** The first level whose members state their version, and thus the lowest that a cluster can require. */
    public static final int STATED_LEVEL = 3;

    /** The level of this code. */
    public static final int LEVEL = 3;

    /**
     * What checkpoints need. Only a member with a machine on disk states this level. NB: a higher level would cover it, so the
     * next one must come with another way to tell the two kinds of machine apart.
     */
    public static final Version CHECKPOINTS = new Version(4, 0);

    /** What a command needs, from the numbers that the application's functions return for it. */
    public static Version needed(int level, int application) {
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
        return level >= other.level && application >= other.application;
    }

    public boolean hasCheckpointsUnlike(Version other) {
        return covers(CHECKPOINTS) && !other.covers(CHECKPOINTS);
    }

    /** The lowest version that covers both. */
    public Version max(Version other) {
        return new Version(Math.max(level, other.level), Math.max(application, other.application));
    }

    public ByteWriter write(ByteWriter out) {
        return out.int32(level).int32(application);
    }

    public static Version read(ByteReader in) throws MalformedException {
        Version version = new Version(in.int32("level"), in.int32("application"));
        ByteReader.require(version.covers(NONE), "version", version + " must not be negative");
        return version;
    }

    @Override
    public String toString() {
        String coracle = "Coracle level " + level + (level == CHECKPOINTS.level ? " (a DiskStateMachine)" : "");
        return application == 0 && level != STATED_LEVEL
                ? coracle
                : "application version " + application + (level == STATED_LEVEL ? "" : " at " + coracle);
    }
}
