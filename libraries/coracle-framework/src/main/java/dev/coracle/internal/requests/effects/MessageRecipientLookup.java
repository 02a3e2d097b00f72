package dev.coracle.internal.requests.effects;

import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Lets a group look up the other groups in its cluster of hosts, in order to send messages to them. The default
 * implementations are those for a standalone member, which has no other groups. Thread-safe.
 */
public interface MessageRecipientLookup {
    MessageRecipientLookup NONE = new MessageRecipientLookup() {};

    /** Returns the ID of the cluster that the hosts form, as opposed to the cluster ID of an individual group. */
    default long clusterId() {
        return 0;
    }

    /** Returns this host's current view of the catalogue, which may be stale. */
    default CatalogueView catalogue() {
        return CatalogueView.NONE;
    }

    /**
     * Completes {@code reply} with the up-to-date catalogue of groups. Fails {@code reply} if a majority of the hosts
     * cannot be reached.
     */
    default void catchUp(Reply<CatalogueView> reply) {
        reply.done(catalogue());
    }

    /**
     * Ensures that no deletion of a group that is closed by now can still take effect, unless it is in doubt. Completes
     * {@code reply} with a catalogue that has all deletions that did take effect. Requires level 11.
     */
    default void cancelDeletes(long deadlineNanos, Reply<CatalogueView> reply) {
        reply.done(catalogue());
    }

    /** Returns whether groups may be deleted in this cluster, which is the case on hosts. */
    default boolean mayBeDeleted() {
        return false;
    }

    /**
     * Returns whether the named group is created by a request at run time, rather than declared by a host at startup.
     * If so, and the group is missing, the caller need not wait for a host to declare it.
     *
     * @param type the group's type, or the empty string if an undeliverable message is being returned to the group
     */
    default boolean isCreatedAtRunTime(String group, String type) {
        return false;
    }

    /** Returns the route to a group from {@link #catalogue}, or null if this host does not know the group. */
    default @Nullable LeaderRequestRouter routeTo(CatalogueView.Group group) {
        return null;
    }
}
