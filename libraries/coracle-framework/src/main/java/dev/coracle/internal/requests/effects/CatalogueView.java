package dev.coracle.internal.requests.effects;

import org.jspecify.annotations.Nullable;

/**
 * The part of the hosts' catalogue that a group needs to address its messages. The default implementations describe the
 * empty catalogue of a standalone member. Immutable.
 */
public interface CatalogueView {
    CatalogueView NONE = new CatalogueView() {};

    /** A group in the catalogue. */
    interface Group {
        /** Returns the group's ID, which is assigned from 1 in order of creation. */
        long id();

        long clusterId();

        /** Returns whether the group was created by a request, rather than declared by a host. */
        boolean created();

        boolean isRestored();
    }

    /** Returns the group with the given name, or null. */
    default @Nullable Group group(String name) {
        return null;
    }

    /** Returns the group with the given name, or shard 0 of the set with that name, or null. */
    default @Nullable Group first(String name) {
        return null;
    }

    /** Returns whether a group or a set of shards has the given name. */
    default boolean has(String name) {
        return false;
    }

    /** Returns the number of shards in the set with the given name, or 0 if there is no such set. */
    default int shardCount(String name) {
        return 0;
    }

    /** Returns the ID that the next group will get. */
    default long nextGroup() {
        return 1;
    }

    /** Returns the number of groups that have ever been deleted. */
    default long deleted() {
        return 0;
    }

    /** Returns whether the name belonged to a group that a host declared, and that has been deleted. */
    default boolean isDeletedDeclaration(String name) {
        return false;
    }

    /**
     * Returns whether the deleted group with this ID, or the deleted set whose first shard had it, may have applied
     * messages that are still pending at their senders.
     */
    default boolean isInDoubt(long id) {
        return false;
    }
}
