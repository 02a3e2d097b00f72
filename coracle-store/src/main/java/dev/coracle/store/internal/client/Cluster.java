package dev.coracle.store.internal.client;

import dev.coracle.ClientSession;
import dev.coracle.Raft;
import dev.coracle.store.StoreCapacity;
import dev.coracle.store.StoreStatus;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The way to the store's state machine: through this process's own member, or through a client. */
public interface Cluster extends AutoCloseable {
    /** Proposes a command outside of any session. */
    CompletableFuture<Reply> propose(Request.Command command, Duration timeout);

    /** Makes one try of a request, or fails with {@link Refusal#STARTING} while this process has too many writes under way. */
    default CompletableFuture<Reply> pace(Request request, Supplier<CompletableFuture<Reply>> send) {
        return send.get();
    }

    CompletableFuture<ClientSession<Request, Reply>> openSession();

    /** Asks linearizably. */
    CompletableFuture<Reply> ask(Request.Question question, Duration timeout);

    /** Asks a question that waits, and whose answer may come from a member that lags. */
    CompletableFuture<Reply> poll(Request.Question question, Duration timeout);

    /** Whether no request will ever succeed again. */
    boolean hasStopped();

    Optional<Raft<?, ?, ?>> member();

    /** The term of this process's member, or 0 if there is none. */
    default long term() {
        return member().map(Raft::term).orElse(0L);
    }

    /** The status of this member's own state; null in a client. */
    @Nullable
    StoreStatus localStatus();

    /** The store's capacity as this member sees it; empty in a client. Asks nobody. */
    default Optional<StoreCapacity> capacity() {
        return Optional.empty();
    }

    @Override
    void close();
}
