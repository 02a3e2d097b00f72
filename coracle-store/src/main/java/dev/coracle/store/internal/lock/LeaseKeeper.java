package dev.coracle.store.internal.lock;

import dev.coracle.node.Clock;
import dev.coracle.store.internal.client.Cluster;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.Requests;
import dev.coracle.store.internal.client.Resender;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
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
 * Gets the lease of a process when it is needed, and renews it while it is used. Renewals use no session, and the timer polls
 * their outcomes, so they depend on no thread that runs the application's code. Thread-safe.
 */
public final class LeaseKeeper {
    private static final int TICKS_PER_TTL = 16;

    /** How soon an unanswered renewal is looked at, and a failed one is repeated. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** However long the TTL is, the lease is looked at this often, and an unanswered renewal is followed by another. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Bounds the number of unanswered renewals. */
    private static final Duration MAX_RENEWAL_TIMEOUT = Duration.ofSeconds(30);

    private final Requests requests;
    private final Cluster cluster;
    private final Scheduler scheduler;
    private final Clock clock;
    private final Duration ttl;
    private final String processName;

    /** The newest lease, or its grant. */
    private @Nullable CompletableFuture<ProcessLease> newest;

    private boolean closed;

    public LeaseKeeper(Requests requests, Cluster cluster, Clock clock, Duration ttl, String processName) {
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

    /** A lease that was valid a moment ago, or a new one. */
    synchronized CompletableFuture<ProcessLease> lease() {
        if (closed) {
            return CompletableFuture.failedFuture(Failures.stopped());
        }
        if (newest == null
                || newest.isCompletedExceptionally()
                || (newest.isDone() && !newest.join().isValid())) {
            long sentNanos = scheduler.nanoTime();
            // The session makes the grant follow a change of leader.
            newest = scheduler.map(
                    requests.once(new Request.Grant(0, ttl.toMillis()), halfTtlOr(requests.timeout())),
                    reply -> keep((Reply.OfLease) reply, sentNanos));
        }
        return newest;
    }

    private Duration halfTtlOr(Duration limit) {
        return Collections.min(List.of(ttl.dividedBy(2), limit));
    }

    private ProcessLease keep(Reply.OfLease granted, long sentNanos) {
        Presence presence = new Presence(granted.lease().id(), processName, requests);
        ProcessLease lease = new ProcessLease(granted, sentNanos, presence, clock);
        scheduler.schedule(new Renewals(lease, sentNanos)::tick, 0);
        return lease;
    }

    private synchronized Optional<ProcessLease> granted() {
        return newest == null || !newest.isDone() || newest.isCompletedExceptionally()
                ? Optional.empty()
                : Optional.of(newest.join());
    }

    Map<Long, ProcessLease.Held> holdsByToken() {
        Map<Long, ProcessLease.Held> holds = new HashMap<>();
        granted().ifPresent(lease -> lease.holds().forEach(held -> holds.put(held.token(), held)));
        return holds;
    }

    /** Ends the holds whose keys are gone now, without waiting for the next check. */
    public CompletableFuture<?> checkHolds() {
        Optional<ProcessLease> lease = granted();
        return lease.isPresent()
                ? new HoldChecks(lease.get(), requests, ttl).round()
                : CompletableFuture.completedFuture(true);
    }

    /** Abandons the lease, and revokes it so that its locks are free at once. */
    CompletableFuture<?> close(Duration timeout) {
        CompletableFuture<ProcessLease> last;
        synchronized (this) {
            closed = true;
            last = newest;
        }
        if (last == null) {
            return CompletableFuture.completedFuture(true);
        }
        return last.thenCompose(lease -> {
            lease.abandon("the store was closed");
            return Resender.send(cluster, scheduler, new Request.Revoke(lease.id), timeout);
        });
    }

    private record Renewal(long sentNanos, CompletableFuture<Reply> reply) {}

    /** Renews one lease until its loss is reported. A tick that throws is run again. Confined to the timer. */
    private final class Renewals {
        private final ProcessLease lease;
        private final List<Renewal> unanswered = new ArrayList<>();
        private final HoldChecks checks;
        private long nextNanos;

        Renewals(ProcessLease lease, long grantSentNanos) {
            this.lease = lease;
            checks = new HoldChecks(lease, requests, ttl);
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
                // Unless this one is confirmed, the next follows soon: this one may have gone to a dead leader.
                nextNanos = nowNanos + Math.min(ttl.toNanos() / TICKS_PER_TTL * 3 / 2, MAX_PAUSE_NANOS);
            }
            // A step of its own, so that no error in it keeps the lease from being renewed. The next tick makes up for
            // one.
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
                // One that an error in the framework keeps from ending is forgotten.
                return scheduler.nanoTime() - renewal.sentNanos > ttl.toNanos();
            }
            if (renewal.reply.isCompletedExceptionally()) {
                // An overloaded leader refuses at once, and has room again after its next commit.
                nextNanos = scheduler.nanoTime();
                return true;
            }
            if (renewal.reply.join() instanceof Reply.OfLease renewed && renewed.clusterId() == lease.clusterId) {
                lease.confirm(renewal.sentNanos);
                nextNanos = renewal.sentNanos + ttl.toNanos() / 4;
            } else {
                // A restored cluster may lack this process's keys, or have some that it had released.
                lease.abandon(ProcessLease.ENDED);
            }
            return true;
        }
    }
}
