package dev.coracle.internal.client;

import dev.coracle.Member;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.request.RequestOrigin;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/** Where the requests of processes go that are no members. */
public record ClientOrigin(ClientRoute route, CallbackDispatcher answers) implements RequestOrigin {
    @Override
    public <T extends @Nullable Object> Promise<T> newPromise() {
        return answers.newPromise();
    }

    @Override
    public @Nullable Member leader(long told) {
        MemberList members = route.members();
        long leader = told == RawNode.NONE ? members.leader() : told;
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
