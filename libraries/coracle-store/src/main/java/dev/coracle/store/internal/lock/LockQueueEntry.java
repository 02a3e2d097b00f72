package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.RaftException;
import dev.coracle.RequestObserver;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One key in a lock's queue, which represents a waiter or a holder. When the key is no longer needed, it must be
 * deleted or its lease must be abandoned. Otherwise the key would block the lock for as long as the process lives.
 */
final class LockQueueEntry {
    final ClientSideLease lease;

    /** The store key that represents this queue entry once it has acquired the lock. */
    final ByteString key;

    /** The key that is stored while waiting for the lock. It differs from {@link #key} only for a semaphore. */
    final ByteString waitingKey;

    /**
     * Completes when this entry loses its place in the lock's queue, because the entry was withdrawn or its lease was
     * abandoned. The value describes the reason.
     */
    final CompletableFuture<String> lost = new CompletableFuture<>();

    private final StoreRequestSender requests;
    private final StoreCallbackScheduler scheduler;
    private final LockRequestThrottle puts;
    private final LockRequestThrottle deletes;

    /**
     * Completes with true if this entry's key was written to the store, and with false otherwise. If the write's
     * outcome is unknown, this future completes with false only after the lease has been abandoned, so that a late
     * write expires with the lease.
     */
    private final CompletableFuture<Boolean> placed = new CompletableFuture<>();

    private final CompletableFuture<Boolean> withdrawn = new CompletableFuture<>();
    private final AtomicBoolean withdrawing = new AtomicBoolean();

    /** Whether a deletion has been attempted before, and may therefore have removed the key already. */
    private volatile boolean triedDeletion;

    private volatile boolean foundDeleted;

    LockQueueEntry(
            ClientSideLease lease,
            ByteString key,
            ByteString waitingKey,
            StoreRequestSender requests,
            LockRequestThrottle puts,
            LockRequestThrottle deletes) {
        this.lease = lease;
        this.key = key;
        this.waitingKey = waitingKey;
        this.puts = puts;
        this.deletes = deletes;
        this.requests = requests;
        scheduler = requests.scheduler();
    }

    /**
     * Returns whether the waiter's key is replaced by a different key when the waiter becomes a holder, as it is for a
     * semaphore.
     */
    boolean movesKey() {
        return !key.equals(waitingKey);
    }

    /** Returns whether somebody else had already deleted the key when this process tried to delete it. */
    boolean wasFoundDeleted() {
        return foundDeleted;
    }

    /**
     * Runs the transaction that writes this entry's key, and so adds the entry to the lock's queue. The transaction is
     * retried for up to {@code ttl}, the lease's time to live.
     */
    CompletableFuture<Result.Txn> place(Op.Txn txn, Duration ttl) {
        try {
            CompletableFuture<Result.Txn> result = new CompletableFuture<>();
            scheduler.whenDone(
                    puts.send(() -> withdrawing.get()
                            ? CompletableFuture.failedFuture(StoreExceptionFactory.retryable(
                                    RaftException.Kind.TIMED_OUT, "the claim was withdrawn"))
                            : lease.presence.writeWithName(txn, ttl)),
                    (reply, failure) -> onPlaced(reply, failure, result),
                    thrown -> onPlaced(null, RaftException.of(thrown), result));
            return result;
        } catch (RuntimeException | Error thrown) {
            lease.invalidate(ClientSideLease.ERROR);
            placed.complete(false);
            throw thrown;
        }
    }

    private void onPlaced(
            @Nullable StoreResponse reply, @Nullable Throwable failure, CompletableFuture<Result.Txn> result) {
        if (failure == null) {
            StoreResponse.Ran ran = (StoreResponse.Ran) Objects.requireNonNull(reply);
            if (ran.clusterId() != lease.clusterId) {
                lease.abandon(ClientSideLease.ENDED);
            }
            placed.complete(ran.result().succeeded());
            result.complete(ran.result());
            return;
        }
        if (StoreExceptionFactory.isUnknown(failure)) {
            // The put's outcome is unknown, so it could still be applied after this process has deleted the key.
            // Abandon the lease, so that such a key expires with the lease.
            lease.abandon("the outcome of another attempt on its lease is unknown");
        } else if (StoreExceptionFactory.is(StoreException.Kind.LEASE_NOT_FOUND, failure)) {
            lease.abandon(ClientSideLease.ENDED);
        }
        placed.complete(false);
        result.completeExceptionally(failure);
    }

    /**
     * Removes this entry from the lock's queue by deleting its key. The future completes when the deletion is
     * confirmed, or when this process gives up and leaves the key to expire with its lease.
     */
    CompletableFuture<Boolean> withdraw() {
        if (withdrawing.compareAndSet(false, true)) {
            try {
                scheduler.whenDone(placed, this::delete);
            } catch (RuntimeException | Error thrown) {
                lease.invalidate(ClientSideLease.ERROR);
                withdrawn.complete(false);
                throw thrown;
            }
        }
        return withdrawn;
    }

    /** Releases the lock by deleting its key, and traces the release as an unlock call of the application. */
    CompletableFuture<Boolean> release() {
        try {
            return requests.traces().areOn() && !withdrawing.get()
                    ? requests.traces().of(RequestObserver.Kind.UNLOCK, this::withdraw)
                    : withdrawn;
        } finally {
            // Delete the key even if tracing has thrown, for example an OutOfMemoryError.
            var unused = withdraw();
        }
    }

    /**
     * Deletes this entry's waiting key and holder key. Retrying is safe, because no other entry ever uses the same
     * keys. If the leader changes, the client session resends the command.
     */
    private void delete() {
        if (!placed.join()) {
            finish();
            return;
        }
        boolean firstTry = !triedDeletion;
        triedDeletion = true;
        Op[] both = Stream.of(key, waitingKey)
                .distinct()
                .map(own -> Op.delete(Span.of(own)))
                .toArray(Op[]::new);
        scheduler.whenDone(
                deletes.send(() -> requests.once(new Request.Write(Op.all(both)), requests.timeout())),
                (reply, failure) -> {
                    // If there was nothing to delete although the lease is still valid, somebody else has deleted the
                    // key. If the lease is no longer valid, the key may simply have expired with it.
                    foundDeleted |=
                            failure == null && firstTry && deletedNothing((StoreResponse.Ran) reply) && lease.isValid();
                    if (failure == null || !lease.isValid()) {
                        finish();
                    } else if (!requests.maybeRetry(failure, this::delete)) {
                        lease.abandon(
                                requests.hasStopped()
                                        ? "the store has stopped"
                                        : "another key on its lease could not be deleted");
                        finish();
                    }
                },
                thrown -> delete());
    }

    private static boolean deletedNothing(StoreResponse.Ran ran) {
        return ran.result().results().stream().allMatch(result -> ((Result.Delete) result).count() == 0);
    }

    private void finish() {
        lost.complete("it was given up");
        lease.remove(this);
        withdrawn.complete(true);
    }
}
