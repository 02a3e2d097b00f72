package dev.coracle.internal.client;

import dev.coracle.Member;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.request.RequestOrigin;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/** A client outside the cluster as the origin of requests. */
public record ClientOrigin(ClientRoute route, CallbackDispatcher callbacks) implements RequestOrigin {
    @Override
    public <T extends @Nullable Object> Promise<T> newPromise() {
        return callbacks.newPromise();
    }

    @Override
    public @Nullable Member leader(long hint) {
        MemberList members = route.members();
        long leader = hint == RawNode.NONE ? members.leader() : hint;
        return members.members().stream()
                .filter(member -> member.id() == leader)
                .findFirst()
                .orElse(null);
    }

    @Override
    public @Nullable Throwable failure() {
        return null;
    }
}
