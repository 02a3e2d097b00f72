package dev.coracle.store.internal.lock;

import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the keys of a lease's holds every quarter of its TTL, and ends the holds whose keys are gone. The reads are linearizable
 * and begin after the hold, so a key that they miss was deleted. Waiters learn the same when they ask for their turn.
 *
 * <p>A process that learns nothing current would neither notice that it was freed, nor that its turn has come. So the lease is
 * abandoned if no read has succeeded for a TTL while it had claims.
 */
final class HoldChecks {
    static final String GONE = "its key was deleted, for example by an operator";

    private static final String UNINFORMED = "this process has learned nothing current from the store for a TTL";

    /** With the name, they fill a transaction. */
    private static final int KEYS_PER_READ = 127;

    private static final int READS_AT_ONCE = 8;

    /** A round may wait for a dead leader, so the next one does not wait for it. */
    private static final int MAX_ROUNDS = 3;

    private final ProcessLease lease;
    private final Requests requests;
    private final Scheduler scheduler;
    private final long ttlNanos;
    private final long intervalNanos;
    private final Duration timeout;

    /** When a read has last succeeded, or the lease had no claims. */
    private volatile long informedNanos;

    // Confined to the timer.
    private final List<CompletableFuture<?>> rounds = new ArrayList<>();
    private long nextNanos;

    HoldChecks(ProcessLease lease, Requests requests, Duration ttl) {
        this.lease = lease;
        this.requests = requests;
        scheduler = requests.scheduler();
        intervalNanos = ttl.toNanos() / 4;
        ttlNanos = ttl.toNanos();
        timeout = Collections.min(List.of(ttl.dividedBy(2), requests.timeout()));
        informedNanos = scheduler.nanoTime();
        nextNanos = informedNanos + intervalNanos;
    }

    /** Begins a round if one is due, or the last one has failed. */
    void tick() {
        if (!lease.hasClaims()) {
            informedNanos = scheduler.nanoTime();
        } else if (scheduler.nanoTime() - informedNanos > ttlNanos) {
            lease.abandon(UNINFORMED);
            return;
        }
        boolean failed = !rounds.isEmpty() && rounds.get(rounds.size() - 1).isCompletedExceptionally();
        rounds.removeIf(CompletableFuture::isDone);
        if ((failed || scheduler.nanoTime() - nextNanos >= 0) && rounds.size() < MAX_ROUNDS) {
            rounds.add(round());
            nextNanos = scheduler.nanoTime() + intervalNanos;
        }
    }

    /** Checks all holds. Any thread may call. */
    CompletableFuture<?> round() {
        List<ProcessLease.Held> holds = lease.holds();
        CompletableFuture<?>[] lanes = new CompletableFuture<?>[READS_AT_ONCE];
        for (int i = 0; i < lanes.length; i++) {
            CompletableFuture<Boolean> lane = new CompletableFuture<>();
            lanes[i] = lane;
            check(holds, i * KEYS_PER_READ, lane);
        }
        return CompletableFuture.allOf(lanes);
    }

    private void check(List<ProcessLease.Held> holds, int from, CompletableFuture<Boolean> lane) {
        // For waiters alone, one read shows that this process would learn of their turns.
        if (from >= holds.size() && (from > 0 || !lease.hasClaims())) {
            lane.complete(true);
            return;
        }
        List<ProcessLease.Held> batch = holds.subList(from, Math.min(holds.size(), from + KEYS_PER_READ));
        List<Op> reads = new ArrayList<>();
        batch.forEach(held -> reads.add(Op.get(Span.of(held.claim().key)).withContent(Op.Get.Content.KEYS)));
        reads.add(Op.get(Span.of(ProcessKeys.name(lease.id))).withContent(Op.Get.Content.COUNT));
        scheduler.whenDone(
                requests.check(new Request.Read(Op.all(reads.toArray(Op[]::new))), timeout),
                (reply, failure) -> {
                    if (failure == null) {
                        informedNanos = scheduler.nanoTime();
                        onRead(batch, ((Reply.Ran) reply).result().results());
                        check(holds, from + READS_AT_ONCE * KEYS_PER_READ, lane);
                    } else {
                        lane.completeExceptionally(failure);
                    }
                },
                Scheduler.failing(lane));
    }

    private void onRead(List<ProcessLease.Held> batch, List<Result> results) {
        boolean named = ((Result.Get) results.get(batch.size())).count() > 0;
        // A waiter may not have put its key and the name yet.
        if (!named && !batch.isEmpty()) {
            lease.presence.onMissing();
        }
        for (int i = 0; i < batch.size(); i++) {
            ProcessLease.Held held = batch.get(i);
            boolean exists = ((Result.Get) results.get(i))
                    .first()
                    .filter(entry -> entry.createRevision() == held.token())
                    .isPresent();
            if (!exists) {
                held.claim().lost.complete(named ? GONE : "its key was deleted, or its lease has ended");
                // Somebody may have put the key again, where it would block the lock.
                var unused = held.claim().withdraw();
            }
        }
    }
}
