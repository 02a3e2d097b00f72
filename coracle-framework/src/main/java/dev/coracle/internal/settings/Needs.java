package dev.coracle.internal.settings;

/**
 * The requirements that must be met before a command is appended to the log.
 *
 * @param version the minimum version that all members must have
 * @param room whether the command needs free capacity for effects; false if the application declares that it adds none
 */
public record Needs(Version version, boolean room) {
    public static final Needs USUAL = new Needs(Version.NONE, true);

    /** Returns the requirements with the given values. Avoids an allocation in the common case. */
    public static Needs of(Version version, boolean room) {
        return room && version.isNone() ? USUAL : new Needs(version, room);
    }

    public Needs withKey() {
        return new Needs(version.max(Version.EFFECTS), room);
    }
}
