package dev.coracle.internal.hosts.replicas;

import dev.coracle.Member;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.request.RequestOrigin;
import dev.coracle.internal.request.Route;
import org.jspecify.annotations.Nullable;

/** The {@link RequestOrigin} of a host's own client for one group. */
record OwnOrigin(Route route, ReplicaSlot slot, NodeSlot host) implements RequestOrigin {
    @Override
    public <T extends @Nullable Object> Promise<T> newPromise() {
        return slot.threads().callbacks().newPromise();
    }

    @Override
    public @Nullable Member leader(long id) {
        GroupEngine<?, ?, ?> local = slot.running();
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
