package dev.coracle.testkit.internal.operations;

/** What the operator does to the group of a name. */
public sealed interface Change {
    record Creation() implements Change {}

    record Deletion() implements Change {}

    /** The group goes on from a log that is committed up to an index. Its later entries may be those of a deposed leader. */
    record Recovery(long commit) implements Change {}

    /** The group gets the state that the group {@code source} has in a backup, alone or together with all others. */
    record Restore(Backup backup, String source, boolean publishes, boolean isOfAll) implements Change {}
}
