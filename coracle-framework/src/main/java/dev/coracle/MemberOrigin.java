package dev.coracle;

import org.jspecify.annotations.Nullable;

/** A member as the origin of its application's requests. */
record MemberOrigin(Route route, CallbackDispatcher answers, NodeSlot node, MemberView view, ActivityCounters counters)
        implements RequestOrigin {
    @Override
    public <T extends @Nullable Object> Promise<T> newPromise() {
        return answers.newPromise();
    }

    @Override
    public @Nullable Member leader(long told) {
        return view.leader(told);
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
