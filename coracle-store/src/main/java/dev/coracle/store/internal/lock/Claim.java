package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.RaftException;
import dev.coracle.RequestObserver;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One key in the queue of a lock, from its put to its deletion. The key must not outlive the claim while the lease is renewed:
 * it would block the lock for as long as the process lives.
 */
final class Claim {
    final ProcessLease lease;

    /** The key while the claim holds. */
    final ByteString key;

    /** The key while it waits. Only a semaphore has another one than {@link #key}. */
    final ByteString waitingKey;

    /** Completes with the reason when the claim has lost its place: when the lease is abandoned, or at the end of a withdrawal. */
    final CompletableFuture<String> lost = new CompletableFuture<>();

    private final Requests requests;
    private final Scheduler scheduler;
    private final Throttle puts;
    private final Throttle deletes;

    /** Whether the key was put. Completes once a put can no longer arrive, or the lease is abandoned. */
    private final CompletableFuture<Boolean> placed = new CompletableFuture<>();

    private final CompletableFuture<Boolean> withdrawn = new CompletableFuture<>();
    private final AtomicBoolean withdrawing = new AtomicBoolean();

    /** Whether an earlier deletion may have removed the key. */
    private volatile boolean triedDeletion;

    private volatile boolean foundDeleted;

    Claim(
            ProcessLease lease,
            ByteString key,
            ByteString waitingKey,
            Requests requests,
            Throttle puts,
            Throttle deletes) {
        this.lease = lease;
        this.key = key;
        this.waitingKey = waitingKey;
        this.puts = puts;
        this.deletes = deletes;
        this.requests = requests;
        scheduler = requests.scheduler();
    }

    /** Whether it exchanges its key to become a holder. */
    boolean movesKey() {
        return !key.equals(waitingKey);
    }

    /** Whether the withdrawal has shown that somebody else had removed the key. */
    boolean wasFoundDeleted() {
        return foundDeleted;
    }

    /** Runs the transaction that puts the key if it succeeds. Its session repeats it for as long as the lease can last. */
    CompletableFuture<Result.Txn> place(Op.Txn txn, Duration ttl) {
        try {
            CompletableFuture<Result.Txn> result = new CompletableFuture<>();
            scheduler.whenDone(
                    puts.send(() -> withdrawing.get()
                            ? CompletableFuture.failedFuture(
                                    Failures.retryable(RaftException.Kind.TIMED_OUT, "the claim was withdrawn"))
                            : lease.presence.writeWithName(txn, ttl)),
                    (reply, failure) -> onPlaced(reply, failure, result),
                    thrown -> onPlaced(null, RaftException.of(thrown), result));
            return result;
        } catch (RuntimeException | Error thrown) {
            lease.invalidate(ProcessLease.ERROR);
            placed.complete(false);
            throw thrown;
        }
    }

    private void onPlaced(@Nullable Reply reply, @Nullable Throwable failure, CompletableFuture<Result.Txn> result) {
        if (failure == null) {
            Reply.Ran ran = (Reply.Ran) Objects.requireNonNull(reply);
            if (ran.clusterId() != lease.clusterId) {
                lease.abandon(ProcessLease.ENDED);
            }
            placed.complete(ran.result().succeeded());
            result.complete(ran.result());
            return;
        }
        if (Failures.isUnknown(failure)) {
            // The put could still arrive after any deletion.
            lease.abandon("the outcome of another attempt on its lease is unknown");
        } else if (Failures.is(StoreException.Kind.LEASE_NOT_FOUND, failure)) {
            lease.abandon(ProcessLease.ENDED);
        }
        placed.complete(false);
        result.completeExceptionally(failure);
    }

    /** Deletes the key. Completes when that is confirmed, or left to the end of the lease. */
    CompletableFuture<Boolean> withdraw() {
        if (withdrawing.compareAndSet(false, true)) {
            try {
                scheduler.whenDone(placed, this::delete);
            } catch (RuntimeException | Error thrown) {
                lease.invalidate(ProcessLease.ERROR);
                withdrawn.complete(false);
                throw thrown;
            }
        }
        return withdrawn;
    }

    /** The same for a claim that holds, as a call of the application. */
    CompletableFuture<Boolean> release() {
        try {
            return requests.traces().areOn() && !withdrawing.get()
                    ? requests.traces().of(RequestObserver.Kind.UNLOCK, this::withdraw)
                    : withdrawn;
        } finally {
            // Also if tracing has run out of memory.
            var unused = withdraw();
        }
    }

    /** No other claim ever has this key, so deleting does no harm twice. The session makes it follow a change of leader. */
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
                    // A lease that is no longer valid may have ended after the withdrawal began.
                    foundDeleted |= failure == null && firstTry && deletedNothing((Reply.Ran) reply) && lease.isValid();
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

    private static boolean deletedNothing(Reply.Ran ran) {
        return ran.result().results().stream().allMatch(result -> ((Result.Delete) result).count() == 0);
    }

    private void finish() {
        lost.complete("it was given up");
        lease.remove(this);
        withdrawn.complete(true);
    }
}
