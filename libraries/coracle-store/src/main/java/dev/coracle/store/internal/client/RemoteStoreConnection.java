package dev.coracle.store.internal.client;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects a process that is not a member to the store, through a {@link RaftClient}. */
public final class RemoteStoreConnection implements StoreConnection {
    private final RaftClient<Request, StoreResponse> client;
    private volatile boolean closed;

    public RemoteStoreConnection(RaftClient<Request, StoreResponse> client) {
        this.client = client;
    }

    @Override
    public CompletableFuture<StoreResponse> propose(Request.Command command, Duration timeout) {
        return client.propose(command, timeout);
    }

    @Override
    public CompletableFuture<ClientSession<Request, StoreResponse>> openSession() {
        return client.openSession();
    }

    @Override
    public CompletableFuture<StoreResponse> ask(Request.Question question, Consistency consistency, Duration timeout) {
        return client.withConsistency(consistency).query(question, timeout);
    }

    @Override
    public CompletableFuture<StoreResponse> poll(Request.Question question, Duration timeout) {
        return client.poll(question, timeout);
    }

    @Override
    public boolean hasStopped() {
        return closed;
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
    public void close() {
        closed = true;
        client.close();
    }
}
