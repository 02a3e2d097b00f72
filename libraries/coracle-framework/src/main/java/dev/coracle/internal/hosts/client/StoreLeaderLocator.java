package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.route.LeaderLocator;
import dev.coracle.internal.requests.route.RequestDestination;
import dev.coracle.internal.requests.route.RequestTargetMember;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Locates the leader for a store's client. Delegates to one of two locators, depending on whether the cluster consists
 * of standalone members or of hosts.
 */
public record StoreLeaderLocator(ClientClusterMembershipTracker cluster, LeaderLocator members, LeaderLocator group)
        implements LeaderLocator {
    /**
     * Describes the Raft group that runs the store in a cluster of multi-group hosts. The group's name, its type name
     * and its kind of application are all {@code "store"}.
     */
    public static final ExpectedGroupDescriptor GROUP = new ExpectedGroupDescriptor(
            ApplicationKindCompatibility.STORE,
            ApplicationKindCompatibility.STORE,
            ApplicationKindCompatibility.STORE,
            "",
            0,
            ClientSchema.NONE);

    private boolean isHosted() {
        return cluster.kind().equals(ApplicationKindCompatibility.HOST);
    }

    @Override
    public @Nullable RequestDestination locate(RetryingRequest<?> attempt, long nowNanos) {
        if (!isHosted()) {
            RequestDestination leader = members.locate(attempt, nowNanos);
            // Call isHosted() again, because the client may have learned only during the search above that the cluster
            // consists of hosts.
            if (leader == null || !isHosted()) {
                return leader;
            }
        }
        return group.locate(attempt, nowNanos);
    }

    @Override
    public List<RequestTargetMember> replicas() {
        List<RequestTargetMember> standalone = members.replicas();
        // Check the kind last, as locate() does.
        return isHosted() ? group.replicas() : standalone;
    }

    @Override
    public void refresh() {
        (isHosted() ? group : members).refresh();
    }

    @Override
    public boolean knowsLeader(long expected) {
        return (isHosted() ? group : members).knowsLeader(expected);
    }
}
