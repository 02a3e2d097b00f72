package dev.coracle.internal.effects.leader;

import dev.coracle.internal.catalogue.CatalogueGroupRecord;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.request.LeaderRequestRouter;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Gives a group access to the other groups on its hosts, as recipients of messages. The default methods apply to a
 * standalone member. Thread-safe.
 */
public interface MessageRecipientLookup {
    MessageRecipientLookup NONE = new MessageRecipientLookup() {};

    /** Returns the ID of the cluster of hosts. */
    default long clusterId() {
        return 0;
    }

    /** Returns this host's current view of the catalogue, which may be stale. */
    default CatalogueState catalogue() {
        return CatalogueState.EMPTY;
    }

    /** Replies with the up-to-date catalogue, or fails if no majority of the hosts is reachable. */
    default void catchUp(Reply<CatalogueState> reply) {
        reply.done(catalogue());
    }

    /** Returns whether the cluster requires the format level at which groups can be deleted. */
    default boolean mayBeDeleted() {
        return false;
    }

    /**
     * Returns whether a group that does not exist could only be created by a request at run time. If so, there is no
     * point in waiting for a host to declare it at startup.
     *
     * @param type the group's type, or the empty string if the group is the sender of a message that is being returned
     */
    default boolean isCreatedAtRunTime(String group, String type) {
        return false;
    }

    /** Returns the route to a group, or null if this host does not know the group. */
    default @Nullable LeaderRequestRouter routeTo(CatalogueGroupRecord group) {
        return null;
    }
}
