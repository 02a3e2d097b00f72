package dev.coracle.store.internal.lock;

import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A lease as its holder sees it. It is valid for three quarters of its TTL from when the last confirmed grant or renewal was
 * <em>sent</em>. Every member counts the whole TTL from a later moment, so the cluster cannot end the lease before, even if
 * clock rates differ by a third. Thread-safe.
 */
final class ProcessLease {
    final long id;
    final long clusterId;
    private final Scheduler scheduler;
    private final long validNanos;

    /** Invariant: once the clock has passed this, it is never moved again. */
    private long validUntilNanos;

    private boolean abandoned;
    private long lastUsedNanos;
    private final Set<Claim> claims = new LinkedHashSet<>();

    ProcessLease(Reply.OfLease granted, long sentNanos, Scheduler scheduler) {
        this.scheduler = scheduler;
        id = granted.lease().id();
        clusterId = granted.clusterId();
        validNanos = granted.lease().ttl().toNanos() / 4 * 3;
        validUntilNanos = sentNanos + validNanos;
        lastUsedNanos = sentNanos;
    }

    synchronized boolean isValid() {
        return leftNanos() > 0;
    }

    /** How long it stays valid without another confirmation; 0 or less if it is not. */
    synchronized long leftNanos() {
        return abandoned ? 0 : validUntilNanos - scheduler.nanoTime();
    }

    /** Notes that the cluster has applied a renewal. Too late a confirmation does not bring the lease back. */
    synchronized void confirm(long sentNanos) {
        if (isValid() && sentNanos + validNanos - validUntilNanos > 0) {
            validUntilNanos = sentNanos + validNanos;
        }
    }

    /** Adds a claim, unless the lease is no longer valid. */
    synchronized boolean maybeAdd(Claim claim) {
        return isValid() && claims.add(claim);
    }

    synchronized void remove(Claim claim) {
        claims.remove(claim);
        lastUsedNanos = scheduler.nanoTime();
    }

    /** Abandons the lease if it has had no claim for so long. */
    synchronized void abandonIfUnused(long nanos) {
        abandoned |= claims.isEmpty() && scheduler.nanoTime() - lastUsedNanos > nanos;
    }

    /** Makes the lease invalid for good, and tells its claims. The cluster ends it, since it is no longer renewed. */
    void abandon(String reason) {
        List<Claim> lost;
        synchronized (this) {
            abandoned = true;
            lost = List.copyOf(claims);
            claims.clear();
        }
        lost.forEach(claim -> claim.lost.complete(reason));
    }
}
