package dev.coracle.scenarios.operations;

/** An operator action that creates, deletes or replaces the group with a given name. */
public sealed interface GroupLifecycleChange {
    record Creation() implements GroupLifecycleChange {}

    record Deletion() implements GroupLifecycleChange {}

    /**
     * An action that recovers a group from the log of a surviving replica. That log is known to be committed up to the
     * index {@code commit}. Its later entries may come from a deposed leader.
     */
    record Recovery(long commit) implements GroupLifecycleChange {}

    /**
     * An action that restores a group from a backup. The backup may contain several groups, and {@code source} names
     * the one to copy. {@code isOfAll} is true if all groups are restored together.
     */
    record Restore(BackupAttempt backup, String source, boolean publishes, boolean isOfAll)
            implements GroupLifecycleChange {}
}
