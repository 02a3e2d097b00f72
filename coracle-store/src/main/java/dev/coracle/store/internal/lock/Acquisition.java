package dev.coracle.store.internal.lock;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.LocalQueues;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One call that wants a lock or a permit. It queues a {@link Claim}, waits for its turn, and begins again if the claim is lost. If a step
 * throws, the call fails and its claim is withdrawn.
 */
final class Acquisition {
    /** For a call that waits for ever. */
    static final long FOREVER = Long.MAX_VALUE;

    private static final long FIRST_ANSWER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The timer keeps this object in memory, so it waits for a distant deadline in steps, which double from this one on. */
    private static final long FIRST_STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A first attempt reads the lock, creates the lease and places its key, and each of these gets the request timeout. */
    private static final int FIRST_REQUESTS = 3;

    /** The claim that holds, with the create revision of its key. */
    record Won(Claim claim, long token) {}

    /** Empty if the call has given up. Completing it from outside gives up, too. */
    final CompletableFuture<Optional<Won>> outcome = new CompletableFuture<>();

    private final Admission admission;
    private final Span rivals;
    private final ByteString value;
    private final long timeoutNanos;
    private final long startNanos;

    /** The first attempts of a process get more time, since they also connect and load classes. */
    private final boolean isFirstContact;

    /** Until when after the start the cluster may take for its first answer, however short the timeout is. */
    private volatile long firstAnswerNanos;

    private final LeaseKeeper keeper;
    private final Requests requests;
    private final Scheduler scheduler;
    private final LocalQueues localQueues;
    private final Claims claims;
    private final Consumer<Throwable> onError = Scheduler.failing(outcome);

    /** Written before {@link #outcome} is read, and read after that is completed, so that one side withdraws it. */
    private final AtomicReference<@Nullable Claim> current = new AtomicReference<>();

    private volatile boolean answered;

    Acquisition(
            Admission admission,
            ByteString value,
            long timeoutNanos,
            LeaseKeeper keeper,
            Requests requests,
            Scheduler scheduler,
            Claims claims) {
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
        Claim claim = current.getAndSet(null);
        if (claim != null) {
            var unused = claim.withdraw();
        }
    }

    private void watchDeadline() {
        if (requests.hasStopped()) {
            outcome.completeExceptionally(Failures.stopped());
        } else if (!maybeGiveUp()) {
            long passedNanos = scheduler.nanoTime() - startNanos;
            long nextNanos = passedNanos < timeoutNanos ? timeoutNanos : firstAnswerNanos;
            long stepNanos = Math.max(FIRST_STEP_NANOS, passedNanos);
            scheduler.schedule(this::watchDeadline, Math.min(nextNanos - passedNanos, stepNanos), onError);
        }
    }

    /** Returns whether the call has ended. */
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

    private void enqueue(ProcessLease lease) {
        Claim claim = claims.create(lease, admission);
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

    private void onPlaced(Claim claim, Result.Txn result, @Nullable Throwable failure) {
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

    /** Waits until the claim is the oldest one of this process in the queue. */
    private void awaitOlderOnes(Claim claim, long createRevision) {
        Runnable leave = () -> localQueues.leave(rivals, createRevision);
        // Arranged before it joins, so that no error can leave it there, in the way of the others.
        scheduler.whenDone(claim.lost, leave);
        CompletableFuture<Boolean> oldest = localQueues.join(rivals, createRevision);
        if (claim.lost.isDone()) {
            leave.run();
        } else {
            scheduler.whenDone(oldest, (first, failure) -> awaitTurn(claim, createRevision), onError);
        }
    }

    private void awaitTurn(Claim claim, long createRevision) {
        // The loss of the lease is reported to each of its claims, which then begins again.
        if (!isCurrent(claim) || !claim.lease.isValid()) {
            return;
        }
        CompletableFuture<Reply> poll =
                requests.polls().poll(new Request.AwaitTurn(rivals, claim.waitingKey, createRevision));
        if (poll.isDone()) {
            // On a stack of its own, since a whole queue may end at once, each waiter waking the next.
            later(() -> takeTurn(claim, createRevision, poll));
        } else {
            takeTurn(claim, createRevision, poll);
        }
    }

    private void takeTurn(Claim claim, long createRevision, CompletableFuture<Reply> poll) {
        scheduler.whenDone(
                poll,
                (turn, failure) -> {
                    if (failure != null) {
                        retryOrFail(failure, () -> awaitTurn(claim, createRevision));
                    } else if (turn == Reply.Turn.FIRST) {
                        // The first waiter of a semaphore has no group yet.
                        leaveQueue(claim, createRevision, !claim.movesKey());
                    } else if (turn == Reply.Turn.GONE && claim.movesKey()) {
                        leaveQueue(claim, createRevision, true);
                    } else if (turn == Reply.Turn.GONE) {
                        beginAgain(claim);
                    } else {
                        awaitTurn(claim, createRevision);
                    }
                },
                onError);
    }

    /** @param inGroup whether the turn of other waiters may have come with this one */
    private void leaveQueue(Claim claim, long createRevision, boolean inGroup) {
        admit(claim, createRevision, false);
        if (inGroup && admission.admitsGroups() && localQueues.isNextAsleep(rivals, createRevision)) {
            wakeGroup();
        }
        localQueues.leave(rivals, createRevision);
    }

    /** Lets all waiters of this process ask at once that are older than every rival. If this fails, they ask one by one. */
    private void wakeGroup() {
        scheduler.whenDone(
                requests.ask(new Request.Read(Op.all(QueueKeys.oldest(rivals, 1)))),
                (reply, failure) -> {
                    if (failure == null) {
                        Result.Get read = (Result.Get)
                                ((Reply.Ran) reply).result().results().get(0);
                        localQueues.wakeBefore(
                                rivals,
                                read.first().map(KeyValue::createRevision).orElse(read.revision() + 1));
                    }
                },
                thrown -> {});
    }

    private void admit(Claim claim, long createRevision, boolean free) {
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

    private boolean isCurrent(Claim claim) {
        return claim.equals(current.get());
    }

    private void win(Claim claim, long token) {
        // Made first, so that nothing can fail while the claim has no owner.
        Optional<Won> won = Optional.of(new Won(claim, token));
        if (!claim.lease.isValid()) {
            beginAgain(claim);
        } else if (current.compareAndSet(claim, null) && !outcome.complete(won)) {
            var unused = claim.withdraw();
        }
    }

    private void beginAgain(Claim claim) {
        if (current.compareAndSet(claim, null)) {
            var unused = claim.withdraw();
            enqueue();
        }
    }

    private void retryOrFail(Throwable failure, Runnable again) {
        if (!requests.maybeRetry(failure, () -> later(again))) {
            outcome.completeExceptionally(requests.hasStopped() ? Failures.stopped() : failure);
        }
    }
}
