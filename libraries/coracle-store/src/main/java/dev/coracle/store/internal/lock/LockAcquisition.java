package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.LocalLockWaiterQueues;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One call to acquire a lock or a semaphore permit. It adds a key (a {@link LockQueueEntry}) to the lock's queue, waits
 * until that key is first, and starts over if the key is lost. If an exception occurs, the call fails and the key is
 * deleted.
 */
final class LockAcquisition {
    /** The timeout of a call that waits indefinitely. */
    static final long FOREVER = Long.MAX_VALUE;

    private static final long FIRST_ANSWER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * The initial interval between checks of the deadline, which doubles after each check. The deadline is polled
     * because a single timer task for a distant deadline would keep a finished acquisition in memory.
     */
    private static final long FIRST_STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The number of requests in a process's first attempt to acquire a lock: one reads the lock, one creates the lease,
     * and one adds the key. Each gets the full request timeout.
     */
    private static final int FIRST_REQUESTS = 3;

    /**
     * A successful acquisition: the entry in the lock's queue, and the fencing token, which is the create revision of
     * that entry's key.
     */
    record Won(LockQueueEntry claim, long token) {}

    /** The result of the call, which is empty if it timed out. Completing this future externally aborts the call. */
    final CompletableFuture<Optional<Won>> outcome = new CompletableFuture<>();

    private final LockGrantPolicy admission;
    private final Span rivals;
    private final ByteString value;
    private final long timeoutNanos;
    private final long startNanos;

    /**
     * Whether the cluster has not yet responded to any lock request of this process. If so, this call gets more time,
     * because it must also open connections and load classes.
     */
    private final boolean isFirstContact;

    /**
     * The minimum time to wait for the cluster's first response, measured from the start of this acquisition. It
     * applies even if the caller's timeout is shorter.
     */
    private volatile long firstAnswerNanos;

    private final LeaseKeeper keeper;
    private final StoreRequestSender requests;
    private final StoreCallbackScheduler scheduler;
    private final LocalLockWaiterQueues localQueues;
    private final LockQueueEntryFactory claims;
    private final Consumer<Throwable> onError = StoreCallbackScheduler.failing(outcome);

    /**
     * This call's entry in the lock's queue, or null. One thread sets this field and then checks {@link #outcome},
     * while another completes the outcome and then reads this field. If the call is aborted, at least one of them
     * therefore sees that the entry must be removed.
     */
    private final AtomicReference<@Nullable LockQueueEntry> current = new AtomicReference<>();

    private volatile boolean answered;

    LockAcquisition(
            LockGrantPolicy admission,
            ByteString value,
            long timeoutNanos,
            LeaseKeeper keeper,
            StoreRequestSender requests,
            StoreCallbackScheduler scheduler,
            LockQueueEntryFactory claims) {
        this.admission = admission;
        this.value = value;
        this.timeoutNanos = timeoutNanos;
        this.keeper = keeper;
        this.requests = requests;
        this.scheduler = scheduler;
        this.claims = claims;
        rivals = admission.rivals();
        localQueues = requests.polls().localQueues();
        startNanos = scheduler.nanoTime();
        isFirstContact = !claims.wasAnswered() && requests.timeout().toNanos() > FIRST_ANSWER_NANOS;
        firstAnswerNanos = isFirstContact ? requests.timeout().toNanos() : FIRST_ANSWER_NANOS;
    }

    void begin() {
        try {
            scheduler.whenDone(outcome, (won, failure) -> withdrawUnlessWon(), thrown -> withdrawUnlessWon());
            if (timeoutNanos != FOREVER) {
                watchDeadline();
            }
            if (timeoutNanos == 0) {
                enqueueIfFree();
            } else {
                enqueue();
            }
        } catch (RuntimeException | Error thrown) {
            onError.accept(thrown);
        }
    }

    private void withdrawUnlessWon() {
        LockQueueEntry claim = current.getAndSet(null);
        if (claim != null) {
            var unused = claim.withdraw();
        }
    }

    private void watchDeadline() {
        if (requests.hasStopped()) {
            outcome.completeExceptionally(StoreExceptionFactory.stopped());
        } else if (!maybeGiveUp()) {
            long passedNanos = scheduler.nanoTime() - startNanos;
            long nextNanos = passedNanos < timeoutNanos ? timeoutNanos : firstAnswerNanos;
            long stepNanos = Math.max(FIRST_STEP_NANOS, passedNanos);
            scheduler.schedule(this::watchDeadline, Math.min(nextNanos - passedNanos, stepNanos), onError);
        }
    }

    /** Ends the call if its timeout has expired, and returns whether the call has ended. */
    private boolean maybeGiveUp() {
        if (scheduler.nanoTime() - startNanos >= (answered ? timeoutNanos : Math.max(timeoutNanos, firstAnswerNanos))) {
            if (!answered && !outcome.isDone()) {
                requests.maybeWarn(
                        "an attempt to acquire a lock or a permit gave up without an answer from the cluster, so it may be free");
            }
            outcome.complete(Optional.empty());
        }
        return outcome.isDone();
    }

    private void onProgress() {
        if (isFirstContact) {
            long limitNanos = requests.timeout().toNanos();
            firstAnswerNanos =
                    limitNanos + Math.min((FIRST_REQUESTS - 1) * limitNanos, scheduler.nanoTime() - startNanos);
        }
    }

    private void enqueueIfFree() {
        if (outcome.isDone()) {
            return;
        }
        scheduler.whenDone(
                admission.mayBeFree(),
                (free, failure) -> {
                    if (failure != null) {
                        retryOrFail(failure, this::enqueueIfFree);
                    } else if (free) {
                        onProgress();
                        enqueue();
                    } else {
                        claims.onAnswer();
                        outcome.complete(Optional.empty());
                    }
                },
                onError);
    }

    private void enqueue() {
        if (outcome.isDone()) {
            return;
        }
        scheduler.whenDone(
                keeper.lease(),
                (lease, failure) -> {
                    if (failure == null) {
                        onProgress();
                        enqueue(lease);
                    } else {
                        retryOrFail(failure, this::enqueue);
                    }
                },
                onError);
    }

    private void enqueue(ClientSideLease lease) {
        LockQueueEntry claim = claims.create(lease, admission);
        Op.Txn txn = admission.entry(Op.put(claim.waitingKey, value).withLease(lease.id), timeoutNanos != 0);
        if (outcome.isDone() || !lease.maybeAdd(claim)) {
            later(this::enqueue);
            return;
        }
        current.set(claim);
        try {
            scheduler.whenDone(
                    claim.place(txn, keeper.ttl()), (result, failure) -> onPlaced(claim, result, failure), onError);
            scheduler.whenDone(claim.lost, (reason, failure) -> beginAgain(claim), onError);
        } finally {
            if (outcome.isDone()) {
                withdrawUnlessWon();
            }
        }
    }

    private void onPlaced(LockQueueEntry claim, Result.Txn result, @Nullable Throwable failure) {
        if (failure != null) {
            if (!claim.lease.isValid()) {
                beginAgain(claim);
            } else if (isCurrent(claim)) {
                retryOrFail(failure, () -> beginAgain(claim));
            }
            return;
        }
        claims.onAnswer();
        try {
            if (admission.isFree(result)) {
                admit(claim, result.revision(), true);
                return;
            }
        } catch (StoreException refusal) {
            outcome.completeExceptionally(refusal);
        }
        answered = true;
        if (!maybeGiveUp()) {
            awaitOlderOnes(claim, result.revision());
        }
    }

    /** Waits until no other waiter of this process is ahead of the given one in the lock's queue. */
    private void awaitOlderOnes(LockQueueEntry claim, long createRevision) {
        Runnable leave = () -> localQueues.leave(rivals, createRevision);
        // Register the cleanup before joining the local queue. If an error occurred between the two steps in the
        // opposite order, this waiter would stay in the queue and block the waiters behind it.
        scheduler.whenDone(claim.lost, leave);
        CompletableFuture<Boolean> oldest = localQueues.join(rivals, createRevision);
        if (claim.lost.isDone()) {
            leave.run();
        } else {
            scheduler.whenDone(oldest, (first, failure) -> awaitTurn(claim, createRevision), onError);
        }
    }

    private void awaitTurn(LockQueueEntry claim, long createRevision) {
        // Just return if the lease is invalid. The lease notifies each of its waiters, and this acquisition then starts
        // over.
        if (!isCurrent(claim) || !claim.lease.isValid()) {
            return;
        }
        CompletableFuture<StoreResponse> poll =
                requests.polls().poll(new Request.AwaitTurn(rivals, claim.waitingKey, createRevision));
        if (poll.isDone()) {
            // Continue in a new task. Many waiters may finish at the same time, and each wakes the next, so direct
            // calls would recurse deeply.
            later(() -> takeTurn(claim, createRevision, poll));
        } else {
            takeTurn(claim, createRevision, poll);
        }
    }

    private void takeTurn(LockQueueEntry claim, long createRevision, CompletableFuture<StoreResponse> poll) {
        scheduler.whenDone(
                poll,
                (turn, failure) -> {
                    if (failure != null) {
                        retryOrFail(failure, () -> awaitTurn(claim, createRevision));
                    } else if (turn == StoreResponse.Turn.FIRST) {
                        // For a semaphore (movesKey() is true), do not wake this process's other waiters yet. This
                        // waiter is now first in the queue, so it is the one that hands out permits, and the others
                        // cannot proceed until it has done so.
                        leaveQueue(claim, createRevision, !claim.movesKey());
                    } else if (turn == StoreResponse.Turn.GONE && claim.movesKey()) {
                        leaveQueue(claim, createRevision, true);
                    } else if (turn == StoreResponse.Turn.GONE) {
                        beginAgain(claim);
                    } else {
                        awaitTurn(claim, createRevision);
                    }
                },
                onError);
    }

    /**
     * Makes a waiter a holder of the lock, and removes it from this process's list of waiters.
     *
     * @param inGroup whether other waiters, such as further readers, may be able to acquire the lock together with this
     *     one
     */
    private void leaveQueue(LockQueueEntry claim, long createRevision, boolean inGroup) {
        admit(claim, createRevision, false);
        if (inGroup && admission.admitsGroups() && localQueues.isNextAsleep(rivals, createRevision)) {
            wakeGroup();
        }
        localQueues.leave(rivals, createRevision);
    }

    /**
     * Wakes this process's waiters that may share the lock, such as the readers ahead of the first writer, so that they
     * poll the cluster concurrently. They are found by reading the oldest conflicting key in the lock's queue. If that
     * read fails, nobody is woken, and the waiters poll one after another instead.
     */
    private void wakeGroup() {
        scheduler.whenDone(
                requests.ask(new Request.Read(Op.all(LockKeyRange.oldest(rivals, 1)))),
                (reply, failure) -> {
                    if (failure == null) {
                        Result.Get read = (Result.Get)
                                ((StoreResponse.Ran) reply).result().results().get(0);
                        localQueues.wakeBefore(
                                rivals,
                                read.first().map(KeyValue::createRevision).orElse(read.revision() + 1));
                    }
                },
                thrown -> {});
    }

    private void admit(LockQueueEntry claim, long createRevision, boolean free) {
        if (!isCurrent(claim)) {
            return;
        }
        scheduler.whenDone(
                admission.admit(claim, createRevision, free),
                (token, failure) -> {
                    if (failure != null) {
                        retryOrFail(failure, () -> admit(claim, createRevision, free));
                    } else if (token.isPresent()) {
                        win(claim, token.getAsLong());
                    } else {
                        beginAgain(claim);
                    }
                },
                onError);
    }

    private void later(Runnable step) {
        scheduler.schedule(step, 0, onError);
    }

    private boolean isCurrent(LockQueueEntry claim) {
        return claim.equals(current.get());
    }

    private void win(LockQueueEntry claim, long token) {
        // Allocate the result before clearing "current". Once it is cleared, an OutOfMemoryError would leave the lock's
        // key in the store with nobody to delete it.
        Optional<Won> won = Optional.of(new Won(claim, token));
        if (!claim.lease.isValid()) {
            beginAgain(claim);
        } else if (current.compareAndSet(claim, null) && !outcome.complete(won)) {
            var unused = claim.withdraw();
        }
    }

    private void beginAgain(LockQueueEntry claim) {
        if (current.compareAndSet(claim, null)) {
            var unused = claim.withdraw();
            enqueue();
        }
    }

    private void retryOrFail(Throwable failure, Runnable again) {
        if (!requests.maybeRetry(failure, () -> later(again))) {
            outcome.completeExceptionally(requests.hasStopped() ? StoreExceptionFactory.stopped() : failure);
        }
    }
}
