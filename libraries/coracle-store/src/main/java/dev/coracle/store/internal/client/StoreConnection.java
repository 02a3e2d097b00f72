package dev.coracle.store.internal.client;

import dev.coracle.ClientSession;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends commands and queries to the store's state machine, through either this process's own member or a remote client.
 */
public interface StoreConnection extends AutoCloseable {
    /** Proposes a command outside of any session. */
    CompletableFuture<StoreResponse> propose(Request.Command command, Duration timeout);

    /**
     * Sends one attempt of a request by calling {@code send}, unless this process has too many writes in flight. In
     * that case, the attempt fails with {@link StoreErrorMessagePrefix#STARTING}, which makes the caller retry later.
     */
    default CompletableFuture<StoreResponse> pace(Request request, Supplier<CompletableFuture<StoreResponse>> send) {
        return send.get();
    }

    CompletableFuture<ClientSession<Request, StoreResponse>> openSession();

    CompletableFuture<StoreResponse> ask(Request.Question question, Consistency consistency, Duration timeout);

    /** Sends a long-poll query. The response may come from a member that lags behind the leader. */
    CompletableFuture<StoreResponse> poll(Request.Question question, Duration timeout);

    /** Returns whether the member or client has stopped permanently, so that all further requests fail. */
    boolean hasStopped();

    Optional<Raft<?, ?, ?>> member();

    /** Returns the Raft term of this process's member, or 0 if the process is not a member. */
    default long term() {
        return member().map(Raft::term).orElse(0L);
    }

    /** Returns the status of this member's copy of the store, or null in a client. */
    @Nullable
    StoreStatus localStatus();

    /** Returns the store's capacity as this member sees it, or empty in a client. Sends no request. */
    default Optional<StoreCapacity> capacity() {
        return Optional.empty();
    }

    @Override
    void close();
}
