package dev.coracle.internal.hosts.replicas;

import dev.coracle.Member;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RequestEntryPoint;
import org.jspecify.annotations.Nullable;

/**
 * Provides the route to one group's leader, and the callback dispatcher, for requests that the application makes on a
 * host. The host need not have a replica of that group.
 */
record HostRequestRouteProvider(
        LeaderRequestRouter route, ReplicaLifecycleManager lifecycle, DeferredRaftNodeReference host)
        implements RequestEntryPoint {
    @Override
    public <T extends @Nullable Object> RequestPromise<T> newPromise() {
        return lifecycle.threads().callbacks().newPromise();
    }

    @Override
    public @Nullable Member leader(long id) {
        RaftMemberComponents<?, ?, ?> local = lifecycle.running();
        return local == null ? null : local.view().leader(id);
    }

    @Override
    public boolean isHosted() {
        return true;
    }

    @Override
    public @Nullable Throwable failure() {
        return host.failure();
    }
}
