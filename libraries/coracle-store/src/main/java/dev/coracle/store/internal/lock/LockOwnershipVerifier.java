package dev.coracle.store.internal.lock;

import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Verifies that this process still holds the locks that it acquired under one lease. It reads their keys every quarter
 * of the lease's TTL, and reports a lock as lost if its key is missing. The reads are linearizable, so a missing key
 * must have been deleted.
 *
 * <p>If the lease has holders or waiters and no read has succeeded for a whole TTL, the lease is abandoned. A process
 * that cannot read would notice neither a forced release nor that one of its waiters has become first in a queue.
 */
final class LockOwnershipVerifier {
    static final String GONE = "its key was deleted, for example by an operator";

    private static final String UNINFORMED =
            "this process has received no up-to-date response from the store for a TTL";

    /**
     * The maximum number of lock keys per read. This is one less than the maximum number of operations in a
     * transaction, because each read also includes the key that stores the process's name.
     */
    private static final int KEYS_PER_READ = 127;

    private static final int READS_AT_ONCE = 8;

    /**
     * The maximum number of concurrent rounds of checks. Rounds overlap, because one may be stuck waiting for a failed
     * leader.
     */
    private static final int MAX_ROUNDS = 3;

    private final ClientSideLease lease;
    private final StoreRequestSender requests;
    private final StoreCallbackScheduler scheduler;
    private final long ttlNanos;
    private final long intervalNanos;
    private final Duration timeout;

    /**
     * The last time at which a read of the lock keys succeeded, or was unnecessary because the lease had no holders or
     * waiters.
     */
    private volatile long informedNanos;

    // The rounds of lock checks that have been started. Used only on the timer thread.
    private final List<CompletableFuture<?>> rounds = new ArrayList<>();
    private long nextNanos;

    LockOwnershipVerifier(ClientSideLease lease, StoreRequestSender requests, Duration ttl) {
        this.lease = lease;
        this.requests = requests;
        scheduler = requests.scheduler();
        intervalNanos = ttl.toNanos() / 4;
        ttlNanos = ttl.toNanos();
        timeout = Collections.min(List.of(ttl.dividedBy(2), requests.timeout()));
        informedNanos = scheduler.nanoTime();
        nextNanos = informedNanos + intervalNanos;
    }

    /** Starts to verify that this process still holds its locks, if a check is due or the previous one has failed. */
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

    /**
     * Checks that this process still owns each lock that it acquired under the lease. May be called from any thread.
     */
    CompletableFuture<?> round() {
        List<ClientSideLease.Held> holds = lease.holds();
        CompletableFuture<?>[] lanes = new CompletableFuture<?>[READS_AT_ONCE];
        for (int i = 0; i < lanes.length; i++) {
            CompletableFuture<Boolean> lane = new CompletableFuture<>();
            lanes[i] = lane;
            check(holds, i * KEYS_PER_READ, lane);
        }
        return CompletableFuture.allOf(lanes);
    }

    private void check(List<ClientSideLease.Held> holds, int from, CompletableFuture<Boolean> lane) {
        // Stop once all held locks have been checked. A process that is only waiting for a lock still sends one read,
        // to confirm that it can get current data from the store.
        if (from >= holds.size() && (from > 0 || !lease.hasClaims())) {
            lane.complete(true);
            return;
        }
        List<ClientSideLease.Held> batch = holds.subList(from, Math.min(holds.size(), from + KEYS_PER_READ));
        List<Op> reads = new ArrayList<>();
        batch.forEach(held -> reads.add(Op.get(Span.of(held.claim().key)).withContent(Op.Get.Content.KEYS)));
        reads.add(Op.get(Span.of(LockOwnerKeyFormat.name(lease.id))).withContent(Op.Get.Content.COUNT));
        scheduler.whenDone(
                requests.check(new Request.Read(Op.all(reads.toArray(Op[]::new))), timeout),
                (reply, failure) -> {
                    if (failure == null) {
                        informedNanos = scheduler.nanoTime();
                        onRead(batch, ((StoreResponse.Ran) reply).result().results());
                        check(holds, from + READS_AT_ONCE * KEYS_PER_READ, lane);
                    } else {
                        lane.completeExceptionally(failure);
                    }
                },
                StoreCallbackScheduler.failing(lane));
    }

    private void onRead(List<ClientSideLease.Held> batch, List<Result> results) {
        boolean named = ((Result.Get) results.get(batch.size())).count() > 0;
        // The store has no key with this process's name. That is an anomaly only if the process holds a lock, because
        // the name is written together with the first lock key. A waiting process may not have written either yet.
        if (!named && !batch.isEmpty()) {
            lease.presence.onMissing();
        }
        for (int i = 0; i < batch.size(); i++) {
            ClientSideLease.Held held = batch.get(i);
            boolean exists = ((Result.Get) results.get(i))
                    .first()
                    .filter(entry -> entry.createRevision() == held.token())
                    .isPresent();
            if (!exists) {
                held.claim().lost.complete(named ? GONE : "its key was deleted, or its lease has ended");
                // The original lock key is gone, but somebody may have recreated a key with the same name. Delete it,
                // because it would keep others from acquiring the lock.
                var unused = held.claim().withdraw();
            }
        }
    }
}
