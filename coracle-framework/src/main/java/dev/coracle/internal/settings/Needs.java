package dev.coracle.internal.settings;

/**
 * What a command needs in order to enter the log.
 *
 * @param version what all members must have
 * @param room false if the application declares that the command adds no effects
 */
public record Needs(Version version, boolean room) {
    public static final Needs USUAL = new Needs(Version.NONE, true);

    /** Allocates nothing for most commands. */
    public static Needs of(Version version, boolean room) {
        return room && version.isNone() ? USUAL : new Needs(version, room);
    }

    public Needs withKey() {
        return new Needs(version.max(Version.EFFECTS), room);
    }
}
