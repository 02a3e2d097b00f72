package dev.coracle.store.internal.member;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.client.StoreConnection;
import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A connection from a multi-group host to the Raft group that runs the store. Commands and sessions go through the
 * host's client, so they keep working if the local replica stops or moves. Queries use the local replica while it is
 * running and not lagging.
 */
public final class HostToStoreGroupConnection implements StoreConnection {
    private static final StoreCapacity UNKNOWN = new StoreCapacity(false, 0, 0);

    private final RaftHost host;
    private final RaftClient<Request, StoreResponse> client;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /**
     * Connects to the store that runs on the given host's cluster.
     *
     * @throws IllegalArgumentException if the host has not declared the store's group
     */
    public HostToStoreGroupConnection(RaftHost host) {
        this.host = host;
        try {
            client = host.client(HostedStoreService.GROUP, HostedStoreService.TYPE);
        } catch (IllegalArgumentException undeclared) {
            throw new IllegalArgumentException(
                    "host: it does not run the store; call group(Store.GROUP, Store.TYPE) on the builder of each host",
                    undeclared);
        }
    }

    /** Returns this host's replica of the store, or empty if none is running. */
    public Optional<RunningStoreMember> local() {
        return FrameworkAccess.get()
                .service(host, HostedStoreService.GROUP, HostedStoreService.TYPE)
                .map(service -> ((HostedStoreService) service).member());
    }

    /** Returns a future that completes when the store is closed. */
    public CompletableFuture<?> closed() {
        return closed;
    }

    private Optional<RunningStoreMember> serving() {
        return local().filter(member -> member.machine().isReady());
    }

    @Override
    public CompletableFuture<StoreResponse> propose(Request.Command command, Duration timeout) {
        return client.propose(command, timeout);
    }

    @Override
    public CompletableFuture<StoreResponse> pace(Request request, Supplier<CompletableFuture<StoreResponse>> send) {
        return local().map(member -> member.pace(request, send)).orElseGet(send);
    }

    @Override
    public CompletableFuture<ClientSession<Request, StoreResponse>> openSession() {
        return client.openSession();
    }

    @Override
    public CompletableFuture<StoreResponse> ask(Request.Question question, Consistency consistency, Duration timeout) {
        // The client chooses the replica for a stale query, and prefers the local one.
        return serving()
                .filter(member -> consistency != Consistency.STALE)
                .map(member -> member.ask(question, consistency, timeout).exceptionallyCompose(this::repeatIfStopped))
                .orElseGet(() -> client.withConsistency(consistency).query(question, timeout));
    }

    /**
     * If a query failed because the local replica has stopped, converts the failure to a retryable refusal. The caller
     * then retries the query on another host. Other failures are passed on unchanged.
     */
    private CompletableFuture<StoreResponse> repeatIfStopped(Throwable failure) {
        boolean stopped = RaftException.of(failure).kind() == RaftException.Kind.STOPPED;
        return CompletableFuture.failedFuture(stopped ? StoreErrorMessagePrefix.STARTING.exception() : failure);
    }

    /**
     * Sends a long poll to the local replica if that replica is ready, and otherwise through the host's client. If the
     * local replica stops, this method does not retry, because watches and lock waiters retry their polls themselves.
     */
    @Override
    public CompletableFuture<StoreResponse> poll(Request.Question question, Duration timeout) {
        return serving().map(member -> member.poll(question, timeout)).orElseGet(() -> client.poll(question, timeout));
    }

    @Override
    public boolean hasStopped() {
        return host.stopped().isDone();
    }

    @Override
    public Optional<Raft<?, ?, ?>> member() {
        return local().flatMap(RunningStoreMember::member);
    }

    @Override
    public @Nullable StoreStatus localStatus() {
        return local().map(RunningStoreMember::localStatus).orElse(null);
    }

    @Override
    public Optional<StoreCapacity> capacity() {
        return Optional.of(local().flatMap(RunningStoreMember::capacity).orElse(UNKNOWN));
    }

    /** Closes this connection. The host and its replica keep running. */
    @Override
    public void close() {
        closed.complete(true);
    }
}
