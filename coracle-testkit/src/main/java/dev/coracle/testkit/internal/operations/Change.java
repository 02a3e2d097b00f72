package dev.coracle.testkit.internal.operations;

/** An operator action that creates, deletes or replaces the group with a given name. */
public sealed interface Change {
    record Creation() implements Change {}

    record Deletion() implements Change {}

    /**
     * The recovery of a group from a surviving replica's log, which is committed up to the index {@code commit}. Later
     * entries in that log may come from a deposed leader.
     */
    record Recovery(long commit) implements Change {}

    /**
     * The restore of a group to the state that the group {@code source} has in a backup. {@code isOfAll} is true if all
     * groups are restored together.
     */
    record Restore(Backup backup, String source, boolean publishes, boolean isOfAll) implements Change {}
}
