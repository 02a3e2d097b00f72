package dev.coracle.internal.requests.route;

import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.RaftNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Locates the leader of one group. Implementations are thread-safe. */
public interface LeaderLocator {
    /**
     * Returns the destination for the next attempt of a request. Returns null if the locator has taken over the
     * request, usually to queue it until the search for the leader ends.
     *
     * @param nowNanos the time at which the attempt begins
     */
    @Nullable
    RequestDestination locate(RetryingRequest<?> attempt, long nowNanos);

    /** Returns whether the member with the given ID is known to be the leader. */
    boolean knowsLeader(long expected);

    /** Returns the group's members, as far as they are known, even if the group has no leader. */
    default List<RequestTargetMember> replicas() {
        return List.of();
    }

    /** Starts to look up the group's current members. */
    default void refresh() {}

    /** Returns the node of this process that is a member of the given cluster, or null if there is none. */
    default @Nullable RaftNode localNode(long clusterId) {
        return null;
    }
}
