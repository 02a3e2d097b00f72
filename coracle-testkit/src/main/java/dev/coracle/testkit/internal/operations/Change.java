package dev.coracle.testkit.internal.operations;

/** What the operator does to the group of a name. */
public sealed interface Change {
    record Creation() implements Change {}

    record Deletion() implements Change {}

    /** The group goes on from a log that ends at an index. */
    record Recovery(long lastIndex) implements Change {}

    /** The group gets the state that the group {@code source} has in a backup, alone or together with all others. */
    record Restore(Backup backup, String source, boolean publishes, boolean isOfAll) implements Change {}
}
