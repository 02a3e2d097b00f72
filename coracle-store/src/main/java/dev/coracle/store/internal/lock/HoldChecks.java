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
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the keys of a lease's holds every quarter of its TTL, and ends the holds whose keys are gone. The reads are linearizable
 * and begin after the hold, so a key that they miss was deleted. Waiters learn the same when they ask for their turn.
 */
final class HoldChecks {
    static final String GONE = "its key was deleted, for example by an operator";

    /** With the name, they fill a transaction. */
    private static final int KEYS_PER_READ = 127;

    private static final int READS_AT_ONCE = 8;

    /** A round may wait for a dead leader, so the next one does not wait for it. */
    private static final int MAX_ROUNDS = 3;

    private final ProcessLease lease;
    private final Requests requests;
    private final Scheduler scheduler;
    private final long intervalNanos;

    // Confined to the timer.
    private final List<CompletableFuture<?>> rounds = new ArrayList<>();
    private long nextNanos;

    HoldChecks(ProcessLease lease, Requests requests, Duration ttl) {
        this.lease = lease;
        this.requests = requests;
        scheduler = requests.scheduler();
        intervalNanos = ttl.toNanos() / 4;
        nextNanos = scheduler.nanoTime() + intervalNanos;
    }

    /** Begins a round if one is due, or the last one has failed. */
    void tick() {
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
        if (from >= holds.size()) {
            lane.complete(true);
            return;
        }
        List<ProcessLease.Held> batch = holds.subList(from, Math.min(holds.size(), from + KEYS_PER_READ));
        List<Op> reads = new ArrayList<>();
        batch.forEach(held -> reads.add(Op.get(Span.of(held.claim().key)).withContent(Op.Get.Content.KEYS)));
        reads.add(Op.get(Span.of(ProcessKeys.name(lease.id))).withContent(Op.Get.Content.COUNT));
        scheduler.whenDone(
                requests.ask(new Request.Read(Op.all(reads.toArray(Op[]::new)))),
                (reply, failure) -> {
                    if (failure == null) {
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
        if (!named) {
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
