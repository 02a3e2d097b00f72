package dev.coracle.store.internal.client;

import dev.coracle.ClientSession;
import dev.coracle.RaftException;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Client sessions, opened as they are needed, in which any number of commands are applied once each. Thread-safe. */
final class SessionPool {
    /** How far apart the numbers of a session's pending commands may be. */
    private static final int WINDOW = 256;

    private static final int MAX_SESSIONS = 64;

    /** A session takes a window of commands, and then more when all of those have ended. Guarded by the pool. */
    private static final class Slot {
        final CompletableFuture<ClientSession<Request, Reply>> session;
        int taken;
        int pending;

        Slot(CompletableFuture<ClientSession<Request, Reply>> session) {
            this.session = session;
        }
    }

    private final Cluster cluster;
    private final Scheduler scheduler;
    private final Duration openTimeout;
    private final List<Slot> slots = new ArrayList<>();

    SessionPool(Cluster cluster, Scheduler scheduler, Duration openTimeout) {
        this.cluster = cluster;
        this.scheduler = scheduler;
        this.openTimeout = openTimeout;
    }

    /** @param timeLeft gives the timeout when the session is open */
    CompletableFuture<Reply> propose(Request.Command command, Supplier<Duration> timeLeft) {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        Slot slot = take();
        if (slot == null) {
            return CompletableFuture.failedFuture(Failures.retryable(
                    RaftException.Kind.OVERLOADED,
                    "all " + MAX_SESSIONS + " sessions have writes pending; wait for some to end"));
        }
        try {
            // After an error, the session's window may never move again.
            Consumer<Throwable> onError = thrown -> {
                drop(slot);
                reply.completeExceptionally(thrown);
            };
            scheduler.whenAnswered(
                    slot.session,
                    openTimeout,
                    (session, notOpened) -> {
                        if (notOpened == null) {
                            Duration timeout = timeLeft.get();
                            scheduler.whenAnswered(
                                    session.propose(command, timeout),
                                    timeout,
                                    (result, failure) -> onAnswer(slot, result, failure, reply),
                                    onError);
                        } else {
                            drop(slot);
                            reply.completeExceptionally(notSent(RaftException.of(notOpened)));
                        }
                    },
                    onError);
        } catch (Error thrown) {
            drop(slot);
            throw thrown;
        }
        return reply;
    }

    private void onAnswer(Slot slot, Reply result, @Nullable Throwable failure, CompletableFuture<Reply> reply) {
        release(slot);
        if (failure == null) {
            reply.complete(result);
            return;
        }
        if (RaftException.of(failure).kind() == RaftException.Kind.SESSION_EXPIRED || Scheduler.isOverdue(failure)) {
            drop(slot);
        }
        reply.completeExceptionally(failure);
    }

    /** Whatever became of the session, the command was not sent. */
    private static RaftException notSent(RaftException failure) {
        return failure.certainty() == RaftException.Certainty.UNKNOWN
                ? Failures.retryable(failure.kind(), "no session could be opened: " + failure.getMessage())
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

    /** Closes the open sessions that are idle. The cluster drops the others when it needs their room. */
    synchronized CompletableFuture<?> close() {
        return CompletableFuture.allOf(slots.stream()
                .filter(slot -> slot.pending == 0)
                .map(slot -> slot.session.thenCompose(ClientSession::close))
                .toArray(CompletableFuture<?>[]::new));
    }
}
