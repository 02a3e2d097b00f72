package dev.coracle.internal.settings;

/**
 * The requirements that must be met before a command is appended to the log.
 *
 * @param version the minimum version that all members must have
 * @param room whether the command is admitted only if there is free memory for the events, messages and timers that it
 *     may add. False if the application declares that the command adds none
 */
public record CommandRequirements(CompatibilityVersion version, boolean room) {
    public static final CommandRequirements USUAL = new CommandRequirements(CompatibilityVersion.NONE, true);

    /** Returns the requirements with the given values. Avoids an allocation in the common case. */
    public static CommandRequirements of(CompatibilityVersion version, boolean room) {
        return room && version.isNone() ? USUAL : new CommandRequirements(version, room);
    }

    public CommandRequirements withKey() {
        return new CommandRequirements(version.max(CompatibilityVersion.EFFECTS), room);
    }
}
