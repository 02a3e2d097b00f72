package dev.coracle.store.internal.lock;

import dev.coracle.node.Clock;
import dev.coracle.store.internal.client.IdempotentCommandResender;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreConnection;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.StoreRequestSender;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Obtains the lease to which this process's lock keys are attached, and renews it while it is in use. Renewals run
 * entirely on the timer thread and use no client session, so that blocked application code cannot delay them.
 * Thread-safe.
 */
public final class LeaseKeeper {
    private static final int TICKS_PER_TTL = 16;

    /** The delay before a pending renewal is checked again, or a failed one is retried. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * The maximum interval between checks of the lease, even if its TTL is long. It is also the longest wait for a
     * renewal's response before another renewal is sent.
     */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The upper limit on the timeout of a lease renewal, which is otherwise half the lease's TTL. Further renewals are
     * sent while earlier ones are unanswered, so a longer timeout would let too many pile up.
     */
    private static final Duration MAX_RENEWAL_TIMEOUT = Duration.ofSeconds(30);

    private final StoreRequestSender requests;
    private final StoreConnection cluster;
    private final StoreCallbackScheduler scheduler;
    private final Clock clock;
    private final Duration ttl;
    private final String processName;

    /** The future of this process's most recently requested lease. The cluster may not have granted the lease yet. */
    private @Nullable CompletableFuture<ClientSideLease> newest;

    private boolean closed;

    public LeaseKeeper(
            StoreRequestSender requests, StoreConnection cluster, Clock clock, Duration ttl, String processName) {
        this.requests = requests;
        this.cluster = cluster;
        this.clock = clock;
        this.ttl = ttl;
        this.processName = processName;
        scheduler = requests.scheduler();
    }

    long timeMillis() {
        return clock.timeMillis();
    }

    Duration ttl() {
        return ttl;
    }

    /** Returns the current lease if it is still valid, and otherwise requests a new one. */
    synchronized CompletableFuture<ClientSideLease> lease() {
        if (closed) {
            return CompletableFuture.failedFuture(StoreExceptionFactory.stopped());
        }
        if (newest == null
                || newest.isCompletedExceptionally()
                || (newest.isDone() && !newest.join().isValid())) {
            long sentNanos = scheduler.nanoTime();
            // Request the lease in a client session, so that the request is safely resent if the leader changes.
            newest = scheduler.map(
                    requests.once(new Request.Grant(0, ttl.toMillis()), halfTtlOr(requests.timeout())),
                    reply -> keep((StoreResponse.OfLease) reply, sentNanos));
        }
        return newest;
    }

    private Duration halfTtlOr(Duration limit) {
        return Collections.min(List.of(ttl.dividedBy(2), limit));
    }

    private ClientSideLease keep(StoreResponse.OfLease granted, long sentNanos) {
        LockOwnerInfoPublisher presence =
                new LockOwnerInfoPublisher(granted.lease().id(), processName, requests);
        ClientSideLease lease = new ClientSideLease(granted, sentNanos, presence, clock);
        scheduler.schedule(new Renewals(lease, sentNanos)::tick, 0);
        return lease;
    }

    private synchronized Optional<ClientSideLease> granted() {
        return newest == null || !newest.isDone() || newest.isCompletedExceptionally()
                ? Optional.empty()
                : Optional.of(newest.join());
    }

    Map<Long, ClientSideLease.Held> holdsByToken() {
        Map<Long, ClientSideLease.Held> holds = new HashMap<>();
        granted().ifPresent(lease -> lease.holds().forEach(held -> holds.put(held.token(), held)));
        return holds;
    }

    /**
     * Checks immediately whether this process still holds its locks. A lock whose key has been deleted is reported as
     * lost.
     */
    public CompletableFuture<?> checkHolds() {
        Optional<ClientSideLease> lease = granted();
        return lease.isPresent()
                ? new LockOwnershipVerifier(lease.get(), requests, ttl).round()
                : CompletableFuture.completedFuture(true);
    }

    /** Abandons and revokes the lease, so that its locks are released immediately. */
    CompletableFuture<?> close(Duration timeout) {
        CompletableFuture<ClientSideLease> last;
        synchronized (this) {
            closed = true;
            last = newest;
        }
        if (last == null) {
            return CompletableFuture.completedFuture(true);
        }
        return last.thenCompose(lease -> {
            lease.abandon("the store was closed");
            return IdempotentCommandResender.send(cluster, scheduler, new Request.Revoke(lease.id), timeout);
        });
    }

    private record Renewal(long sentNanos, CompletableFuture<StoreResponse> reply) {}

    /** Renews one lease periodically, until the lease is lost or abandoned. Used only on the timer thread. */
    private final class Renewals {
        private final ClientSideLease lease;
        private final List<Renewal> unanswered = new ArrayList<>();
        private final LockOwnershipVerifier checks;
        private long nextNanos;

        Renewals(ClientSideLease lease, long grantSentNanos) {
            this.lease = lease;
            checks = new LockOwnershipVerifier(lease, requests, ttl);
            nextNanos = grantSentNanos + ttl.toNanos() / 4;
        }

        void tick() {
            unanswered.removeIf(this::maybeTake);
            lease.abandonIfUnused(ttl.toNanos());
            long leftNanos = lease.leftNanos();
            if (leftNanos <= 0 || requests.hasStopped()) {
                lease.abandon(leftNanos <= 0 ? lease.lossReason() : "the store has stopped");
                return;
            }
            long nowNanos = scheduler.nanoTime();
            if (nowNanos - nextNanos >= 0) {
                unanswered.add(new Renewal(
                        nowNanos, cluster.propose(new Request.Renew(lease.id), halfTtlOr(MAX_RENEWAL_TIMEOUT))));
                // Schedule another renewal soon, because the one just sent may have gone to a failed leader. A
                // successful response postpones the next renewal again.
                nextNanos = nowNanos + Math.min(ttl.toNanos() / TICKS_PER_TTL * 3 / 2, MAX_PAUSE_NANOS);
            }
            // Check that this process still holds its locks. Use a separate task, so that an exception there cannot
            // stop the lease renewals. The exception is ignored, because the next tick verifies the locks again.
            scheduler.schedule(this::tendHolds, 0, thrown -> {});
            long delayNanos = Math.min(leftNanos, Math.min(ttl.toNanos() / TICKS_PER_TTL, MAX_PAUSE_NANOS));
            scheduler.schedule(this::tick, unanswered.isEmpty() ? delayNanos : Math.min(delayNanos, RETRY_NANOS));
        }

        private void tendHolds() {
            if (!requests.hasStopped()) {
                checks.tick();
                lease.presence.tick(lease);
            }
        }

        private boolean maybeTake(Renewal renewal) {
            if (!renewal.reply.isDone()) {
                // Give up on a renewal that is still pending after a whole TTL. Its future may never complete if an
                // error occurred in the framework.
                return scheduler.nanoTime() - renewal.sentNanos > ttl.toNanos();
            }
            if (renewal.reply.isCompletedExceptionally()) {
                // Retry promptly. The leader may have been overloaded, and will have capacity again after its next
                // commit.
                nextNanos = scheduler.nanoTime();
                return true;
            }
            if (renewal.reply.join() instanceof StoreResponse.OfLease renewed
                    && renewed.clusterId() == lease.clusterId) {
                lease.confirm(renewal.sentNanos);
                nextNanos = renewal.sentNanos + ttl.toNanos() / 4;
            } else {
                // The lease has ended, or the cluster was restored from a backup. Abandon the lease in both cases. Even
                // if the backup contained the lease, it may lack this process's current lock keys.
                lease.abandon(ClientSideLease.ENDED);
            }
            return true;
        }
    }
}
