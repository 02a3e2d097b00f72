package dev.coracle.store.internal.lock;

import dev.coracle.node.Clock;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A lease as seen by the process that holds it. Thread-safe.
 *
 * <p>The process regards the lease as valid for three quarters of its TTL. That time starts when the last confirmed
 * grant or renewal was <em>sent</em>. The members start counting later, and wait for the whole TTL. The cluster
 * therefore never expires a lease that the process still regards as valid, even if their clock rates differ by a third.
 */
final class ClientSideLease {
    // The reasons for losing a lease. They are constants so that a loss can be reported even when the heap is full.
    static final String ENDED = "its lease has ended, or the cluster was restored";
    static final String ERROR = "an error in this process has left a key on its lease in doubt";
    private static final String NOT_RENEWED = "its lease was not renewed in time";

    /** A held lock, with the time of its acquisition by the wall clock and by the monotonic clock. */
    record Held(LockQueueEntry claim, long token, long sinceMillis, long sinceNanos) {}

    final long id;
    final long clusterId;
    final LockOwnerInfoPublisher presence;
    private final Clock clock;
    private final long validNanos;

    /**
     * The time at which this process stops regarding the lease as valid. Once this time has passed, no renewal can
     * extend it.
     */
    private long validUntilNanos;

    /** The reason why the lease was abandoned, or null if it has not been. */
    private @Nullable String abandoned;

    private long lastUsedNanos;

    /**
     * The lock holders and waiters that use this lease. Each is removed when it gives up its key, or when it is
     * notified that the lease was abandoned.
     */
    private final Set<LockQueueEntry> claims = new LinkedHashSet<>();

    /**
     * The locks that are currently held under this lease, by queue entry. Each of these entries is also in
     * {@link #claims}.
     */
    private final Map<LockQueueEntry, Held> holds = new LinkedHashMap<>();

    ClientSideLease(StoreResponse.OfLease granted, long sentNanos, LockOwnerInfoPublisher presence, Clock clock) {
        this.presence = presence;
        this.clock = clock;
        id = granted.lease().id();
        clusterId = granted.clusterId();
        validNanos = granted.lease().ttl().toNanos() / 4 * 3;
        validUntilNanos = sentNanos + validNanos;
        lastUsedNanos = sentNanos;
    }

    synchronized boolean isValid() {
        return leftNanos() > 0;
    }

    /** Returns how long the lease stays valid without another renewal, or at most 0 if it is invalid. */
    synchronized long leftNanos() {
        return abandoned != null ? 0 : validUntilNanos - clock.nanoTime();
    }

    /**
     * Extends the lease after the cluster has confirmed a renewal. A late confirmation does not revive an invalid
     * lease.
     */
    synchronized void confirm(long sentNanos) {
        if (isValid() && sentNanos + validNanos - validUntilNanos > 0) {
            validUntilNanos = sentNanos + validNanos;
        }
    }

    /** Registers a lock waiter with this lease. Returns false if the lease is no longer valid. */
    synchronized boolean maybeAdd(LockQueueEntry claim) {
        return isValid() && claims.add(claim);
    }

    /**
     * Records that a waiter has acquired its lock. Does nothing if the waiter has been removed from this lease in the
     * meantime.
     */
    synchronized void onHeld(LockQueueEntry claim, long token) {
        if (claims.contains(claim)) {
            holds.put(claim, new Held(claim, token, clock.timeMillis(), clock.nanoTime()));
        }
    }

    synchronized boolean hasClaims() {
        return !claims.isEmpty();
    }

    synchronized List<Held> holds() {
        return List.copyOf(holds.values());
    }

    synchronized void remove(LockQueueEntry claim) {
        holds.remove(claim);
        claims.remove(claim);
        lastUsedNanos = clock.nanoTime();
    }

    /** Abandons the lease if no lock holder or waiter has used it for the given time. */
    synchronized void abandonIfUnused(long nanos) {
        if (claims.isEmpty() && clock.nanoTime() - lastUsedNanos > nanos) {
            invalidate("its lease was no longer used");
        }
    }

    /**
     * Invalidates the lease permanently, without allocating memory. Its lock holders and waiters are not notified until
     * {@link #abandon} is called.
     */
    synchronized void invalidate(String reason) {
        if (abandoned == null) {
            abandoned = reason;
        }
    }

    /** Returns the reason why the lease is invalid. */
    synchronized String lossReason() {
        return abandoned == null ? NOT_RENEWED : abandoned;
    }

    /**
     * Invalidates the lease permanently, and notifies its lock holders and waiters. The lease is no longer renewed, so
     * it expires in the cluster. If this method throws, the next call sends the remaining notifications.
     */
    void abandon(String reason) {
        invalidate(reason);
        for (LockQueueEntry claim : claims()) {
            claim.lost.complete(lossReason());
            remove(claim);
        }
    }

    private synchronized List<LockQueueEntry> claims() {
        return List.copyOf(claims);
    }
}
