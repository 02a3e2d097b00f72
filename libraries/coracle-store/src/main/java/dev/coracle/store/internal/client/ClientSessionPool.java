package dev.coracle.store.internal.client;

import dev.coracle.ClientSession;
import dev.coracle.RaftException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A pool of client sessions, opened on demand, which ensure that each command is applied at most once. Thread-safe. */
final class ClientSessionPool {
    /** The maximum distance between the sequence numbers of a session's pending commands. */
    private static final int WINDOW = 256;

    private static final int MAX_SESSIONS = 64;

    /**
     * A pooled session. After {@link #WINDOW} commands, it accepts no more until all of them have completed. Guarded by
     * the pool's monitor.
     */
    private static final class Slot {
        final CompletableFuture<ClientSession<Request, StoreResponse>> session;
        int taken;
        int pending;

        Slot(CompletableFuture<ClientSession<Request, StoreResponse>> session) {
            this.session = session;
        }
    }

    private final StoreConnection cluster;
    private final StoreCallbackScheduler scheduler;
    private final Duration openTimeout;
    private final List<Slot> slots = new ArrayList<>();

    ClientSessionPool(StoreConnection cluster, StoreCallbackScheduler scheduler, Duration openTimeout) {
        this.cluster = cluster;
        this.scheduler = scheduler;
        this.openTimeout = openTimeout;
    }

    /**
     * Proposes a command in a session that has capacity, and opens a new session if necessary.
     *
     * @param timeLeft supplies the command's timeout once the session is open
     */
    CompletableFuture<StoreResponse> propose(Request.Command command, Supplier<Duration> timeLeft) {
        CompletableFuture<StoreResponse> reply = new CompletableFuture<>();
        Slot slot = take();
        if (slot == null) {
            return CompletableFuture.failedFuture(StoreExceptionFactory.retryable(
                    RaftException.Kind.OVERLOADED,
                    "all " + MAX_SESSIONS + " sessions have writes pending; wait for some to complete"));
        }
        try {
            // After an unexpected error, the command may never complete, which would eventually block the session.
            // Remove the session from the pool.
            Consumer<Throwable> onError = thrown -> {
                drop(slot);
                reply.completeExceptionally(thrown);
            };
            BiConsumer<ClientSession<Request, StoreResponse>, @Nullable Throwable> send = (session, notOpened) -> {
                if (notOpened == null) {
                    Duration timeout = timeLeft.get();
                    scheduler.whenAnswered(
                            session.propose(command, timeout),
                            scheduler.nanoTime() + timeout.toNanos(),
                            (result, failure) -> onAnswer(slot, result, failure, reply),
                            onError);
                } else {
                    drop(slot);
                    reply.completeExceptionally(notSent(RaftException.of(notOpened)));
                }
            };
            if (slot.session.isDone() && !slot.session.isCompletedExceptionally()) {
                send.accept(slot.session.join(), null);
            } else {
                scheduler.whenAnswered(slot.session, scheduler.nanoTime() + openTimeout.toNanos(), send, onError);
            }
        } catch (RuntimeException | Error thrown) {
            drop(slot);
            throw thrown;
        }
        return reply;
    }

    private void onAnswer(
            Slot slot, StoreResponse result, @Nullable Throwable failure, CompletableFuture<StoreResponse> reply) {
        release(slot);
        if (failure == null) {
            reply.complete(result);
            return;
        }
        if (RaftException.of(failure).kind() == RaftException.Kind.SESSION_EXPIRED
                || StoreCallbackScheduler.isOverdue(failure)) {
            drop(slot);
        }
        reply.completeExceptionally(failure);
    }

    /**
     * Converts a failure to open a session. The command was never sent, so an unknown outcome becomes a retryable
     * failure.
     */
    private static RaftException notSent(RaftException failure) {
        return failure.certainty().mayHaveTakenEffect()
                ? StoreExceptionFactory.retryable(failure.kind(), "no session could be opened: " + failure.getMessage())
                : failure;
    }

    private synchronized @Nullable Slot take() {
        Slot free = null;
        for (Slot slot : slots) {
            if (free == null && slot.taken < WINDOW) {
                free = slot;
            }
        }
        if (free == null) {
            if (slots.size() == MAX_SESSIONS) {
                return null;
            }
            free = new Slot(cluster.openSession());
            slots.add(free);
        }
        free.taken++;
        free.pending++;
        return free;
    }

    private synchronized void release(Slot slot) {
        if (--slot.pending == 0) {
            slot.taken = 0;
        }
    }

    private synchronized void drop(Slot slot) {
        slots.remove(slot);
    }

    /**
     * Closes the sessions that have no pending commands. The remaining sessions stay open until the cluster evicts them
     * from its full session table.
     */
    synchronized CompletableFuture<?> close() {
        return CompletableFuture.allOf(slots.stream()
                .filter(slot -> slot.pending == 0)
                .map(slot -> slot.session.thenCompose(ClientSession::close))
                .toArray(CompletableFuture<?>[]::new));
    }
}
