package dev.coracle.internal.foundation.settings;

/**
 * The requirements that must be met before a command is appended to the log.
 *
 * @param version the minimum version that all members must have
 * @param room whether the command is admitted only if there is free memory for the effects that it may add. False if
 *     the application declares that the command adds none
 */
public record CommandAppendPreconditions(CompatibilityVersion version, boolean room) {
    public static final CommandAppendPreconditions USUAL =
            new CommandAppendPreconditions(CompatibilityVersion.NONE, true);

    /** Returns preconditions with the given values. For the most common values, it returns a shared instance. */
    public static CommandAppendPreconditions of(CompatibilityVersion version, boolean room) {
        return room && version.isNone() ? USUAL : new CommandAppendPreconditions(version, room);
    }

    public CommandAppendPreconditions withKey() {
        return new CommandAppendPreconditions(version.max(CompatibilityVersion.EFFECTS), room);
    }
}
