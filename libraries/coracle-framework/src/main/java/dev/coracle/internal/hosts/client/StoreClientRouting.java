package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker;
import dev.coracle.internal.management.client.ClientRouting;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.route.LeaderLocator;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import java.util.function.Function;

/** Routes a client to the key-value store, whether it runs on plain members or as a group on hosts. */
public final class StoreClientRouting implements ClientRouting {
    @Override
    public Caller openCaller(Function<String, Caller> callers, String kind) {
        return new StoreRpcCaller(callers);
    }

    @Override
    public LeaderLocator newLocator(
            ClientClusterMembershipTracker cluster,
            MonitoredPeerRegistry peers,
            Caller caller,
            World.Worker worker,
            RequestRetryQueue parked) {
        ((StoreRpcCaller) caller).follow(cluster);
        GroupLocationResolver lookups = new GroupLocationResolver(cluster, peers, caller, worker);
        return new StoreLeaderLocator(
                cluster,
                SINGLE_GROUP.newLocator(cluster, peers, caller, worker, parked),
                new ClientGroupLocator(StoreLeaderLocator.GROUP, cluster, peers, lookups, parked));
    }
}
