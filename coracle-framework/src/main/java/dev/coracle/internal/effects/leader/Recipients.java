package dev.coracle.internal.effects.leader;

import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.request.Route;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** The other groups of a group's host. The defaults are those of a single member. Thread-safe. */
public interface Recipients {
    Recipients NONE = new Recipients() {};

    /** The id of the hosts' cluster. */
    default long clusterId() {
        return 0;
    }

    /** The groups as this host knows them. */
    default CatalogueState catalogue() {
        return CatalogueState.EMPTY;
    }

    /** Replies with the groups as they are now, or fails without a majority of the hosts. */
    default void catchUp(Reply<CatalogueState> reply) {
        reply.done(catalogue());
    }

    /** Whether the hosts have the level at which groups can be deleted. */
    default boolean mayBeDeleted() {
        return false;
    }

    /**
     * Whether nobody is going to declare a group that does not exist.
     *
     * @param type empty for the sender of a message that is being returned
     */
    default boolean isCreatedAtRunTime(String group, String type) {
        return false;
    }

    /** Null if the host does not know the group yet, or no longer. */
    default @Nullable Route routeTo(GroupRow group) {
        return null;
    }
}
