package dev.coracle.internal.hosts.replicas;

import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.internal.assembly.member.MemberHandle;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.node.Failure;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A placeholder for a hosted replica whose group has not been created yet. Thread-safe. */
public final class UncreatedReplicaPlaceholder<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements MemberHandle<C, R, S> {
    private final Supplier<String> whyNotRunning;
    private final RaftMemberComponents<?, ?, ?> root;
    private final CompletableFuture<RaftMemberComponents<C, R, S>> started;
    private final CompletableFuture<StopReason> stopped;

    // The cast is safe, because the caller has checked the group's type arguments C, R and S.
    @SuppressWarnings("unchecked")
    public UncreatedReplicaPlaceholder(
            CompletableFuture<RaftMemberComponents<?, ?, ?>> running,
            Supplier<String> whyNotRunning,
            RaftMemberComponents<?, ?, ?> root) {
        this.whyNotRunning = whyNotRunning;
        this.root = root;
        started = running.thenApply(engine -> (RaftMemberComponents<C, R, S>) engine);
        stopped = started.thenCompose(RaftMemberComponents::stopped).applyToEither(root.stopped(), reason -> reason);
    }

    @Override
    public @Nullable RaftMemberComponents<C, R, S> engine() {
        return started.getNow(null);
    }

    @Override
    public RaftMemberComponents<?, ?, ?> root() {
        return root;
    }

    @Override
    public CompletableFuture<StopReason> stopped() {
        return stopped.copy();
    }

    @Override
    public RaftException notRunning() {
        return root.requests()
                .exception(
                        root.node().hasStopped()
                                ? root.node().notRunning()
                                : ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, whyNotRunning.get()));
    }

    @Override
    public boolean isHosted() {
        return true;
    }
}
