package dev.coracle.internal.client;

import dev.coracle.internal.base.ClusterKindMatcher;
import dev.coracle.internal.request.RetryingRequest;
import dev.coracle.internal.route.LeaderLocator;
import dev.coracle.internal.route.RequestDestination;
import org.jspecify.annotations.Nullable;

/**
 * Locates the leader for a store's client. Delegates to one of two locators, depending on whether the cluster consists
 * of standalone members or of hosts.
 */
record StoreLeaderLocator(ClientClusterBinding cluster, LeaderLocator members, LeaderLocator group)
        implements LeaderLocator {
    /** The store's group on hosts. Its name, type and kind are all the same string. */
    static final ExpectedGroupDescriptor GROUP = new ExpectedGroupDescriptor(
            ClusterKindMatcher.STORE, ClusterKindMatcher.STORE, ClusterKindMatcher.STORE, "", 0);

    private boolean isHosted() {
        return cluster.kind().equals(ClusterKindMatcher.HOST);
    }

    @Override
    public @Nullable RequestDestination locate(RetryingRequest<?> attempt, long nowNanos) {
        if (!isHosted()) {
            RequestDestination leader = members.locate(attempt, nowNanos);
            // Check again whether the store runs on hosts, because the search that found this leader may have just
            // revealed that.
            if (leader == null || !isHosted()) {
                return leader;
            }
        }
        return group.locate(attempt, nowNanos);
    }

    @Override
    public boolean knowsLeader(long expected) {
        return (isHosted() ? group : members).knowsLeader(expected);
    }
}
