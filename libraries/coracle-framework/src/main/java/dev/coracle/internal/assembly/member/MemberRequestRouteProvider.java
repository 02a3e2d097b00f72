package dev.coracle.internal.assembly.member;

import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.management.status.MemberEventCounters;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RequestEntryPoint;
import org.jspecify.annotations.Nullable;

/**
 * Provides the parts of a member that the application's requests need: the route to the leader, the callback dispatcher
 * and the failure counters.
 */
record MemberRequestRouteProvider(
        LeaderRequestRouter route,
        CallbackDispatcher callbacks,
        DeferredRaftNodeReference node,
        MembershipAndLeaderTracker view,
        MemberEventCounters counters,
        boolean isHosted)
        implements RequestEntryPoint {
    @Override
    public <T extends @Nullable Object> RequestPromise<T> newPromise() {
        return callbacks.newPromise();
    }

    @Override
    public @Nullable Member leader(long hint) {
        return view.leader(hint);
    }

    @Override
    public @Nullable Throwable failure() {
        return node.failure();
    }

    @Override
    public void commandFailed(RaftException.Kind kind) {
        counters.commandFailed(kind);
    }

    @Override
    public void readFailed() {
        counters.readFailed();
    }
}
