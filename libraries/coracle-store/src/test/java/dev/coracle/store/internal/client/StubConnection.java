package dev.coracle.store.internal.client;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A connection to a remote member that never stops, and serves only what a subclass implements. */
abstract class StubConnection implements StoreConnection {
    @Override
    public CompletableFuture<ClientSession<Request, StoreResponse>> openSession() {
        throw new UnsupportedOperationException("this member has no sessions");
    }

    @Override
    public CompletableFuture<StoreResponse> ask(Request.Question question, Consistency consistency, Duration timeout) {
        throw new UnsupportedOperationException("this member serves no reads");
    }

    @Override
    public CompletableFuture<StoreResponse> poll(Request.Question question, Duration timeout) {
        throw new UnsupportedOperationException("this member serves no polls");
    }

    @Override
    public boolean hasStopped() {
        return false;
    }

    @Override
    public Optional<Raft<?, ?, ?>> member() {
        return Optional.empty();
    }

    @Override
    public @Nullable StoreStatus localStatus() {
        return null;
    }

    @Override
    public void close() {}
}
