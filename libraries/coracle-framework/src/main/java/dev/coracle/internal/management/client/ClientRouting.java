package dev.coracle.internal.management.client;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.route.LeaderLocator;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import java.util.function.Function;

/** Decides how a client calls its cluster and finds the leader. The defaults suit a cluster of one group. */
public interface ClientRouting {
    /** The routing to a cluster of plain members, or to the root group of hosts. */
    ClientRouting SINGLE_GROUP = new ClientRouting() {};

    /**
     * Opens the client's endpoint.
     *
     * @param callers opens an endpoint for a given kind of cluster
     * @param kind the kind that the client expects
     */
    default Caller openCaller(Function<String, Caller> callers, String kind) {
        return callers.apply(kind);
    }

    /** Creates the client's locator. The given caller is the one that {@link #openCaller} has returned. */
    default LeaderLocator newLocator(
            ClientClusterMembershipTracker cluster,
            MonitoredPeerRegistry peers,
            Caller caller,
            World.Worker worker,
            RequestRetryQueue parked) {
        return new ClusterLeaderLocator(cluster, peers, worker, parked);
    }
}
