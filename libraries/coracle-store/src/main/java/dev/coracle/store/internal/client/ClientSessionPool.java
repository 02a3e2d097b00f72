package dev.coracle.store.internal.client;

import dev.coracle.ClientSession;
import dev.coracle.RaftException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
    static final class Slot {
        final CompletableFuture<ClientSession<Request, StoreResponse>> session;
        int taken;
        int pending;

        Slot(CompletableFuture<ClientSession<Request, StoreResponse>> session) {
            this.session = session;
        }

        boolean isOpen() {
            return session.isDone() && !session.isCompletedExceptionally();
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
     * Proposes a command in a slot's session, as soon as that is open.
     *
     * @param timeLeft supplies the command's timeout once the session is open
     */
    CompletableFuture<StoreResponse> propose(Slot slot, Request.Command command, Supplier<Duration> timeLeft) {
        if (slot.isOpen()) {
            return slot.session.join().propose(command, timeLeft.get());
        }
        CompletableFuture<StoreResponse> reply = new CompletableFuture<>();
        Consumer<Throwable> onError = thrown -> {
            drop(slot);
            reply.completeExceptionally(thrown);
        };
        scheduler.whenAnswered(
                slot.session,
                scheduler.nanoTime() + openTimeout.toNanos(),
                (session, notOpened) -> {
                    if (notOpened == null) {
                        Duration timeout = timeLeft.get();
                        scheduler.whenAnswered(
                                session.propose(command, timeout),
                                scheduler.nanoTime() + timeout.toNanos(),
                                (result, failure) -> Receiver.complete(reply, result, failure),
                                onError);
                    } else {
                        onError.accept(notSent(RaftException.of(notOpened)));
                    }
                },
                onError);
        return reply;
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

    /**
     * Reserves a place for one command, and begins to open a new session if necessary. The caller must later call {@link
     * #release} or {@link #drop}. Returns null if all sessions are full.
     */
    synchronized @Nullable Slot take() {
        Slot free = null;
        for (int i = 0; i < slots.size() && free == null; i++) {
            free = slots.get(i).taken < WINDOW ? slots.get(i) : null;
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

    static RaftException full() {
        return StoreExceptionFactory.retryable(
                RaftException.Kind.OVERLOADED,
                "all " + MAX_SESSIONS + " sessions have writes pending; wait for some to complete");
    }

    /** Gives up the place of a command that has ended, with the given failure or successfully. */
    synchronized void release(Slot slot, @Nullable Throwable failure) {
        if (--slot.pending == 0) {
            slot.taken = 0;
        }
        if (failure != null
                && (RaftException.of(failure).kind() == RaftException.Kind.SESSION_EXPIRED
                        || StoreCallbackScheduler.isOverdue(failure))) {
            drop(slot);
        }
    }

    /**
     * Removes a session from the pool. This is necessary after an unexpected error, because a command that never
     * completes would eventually block the session.
     */
    synchronized void drop(Slot slot) {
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
