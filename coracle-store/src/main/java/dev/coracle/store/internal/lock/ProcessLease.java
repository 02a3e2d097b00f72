package dev.coracle.store.internal.lock;

import dev.coracle.node.Clock;
import dev.coracle.store.internal.model.Reply;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The holder's view of a lease. It is valid for three quarters of its TTL, counted from when the last confirmed grant
 * or renewal was <em>sent</em>. Every member counts the whole TTL from a later moment, so the cluster cannot expire the
 * lease earlier, even if clock rates differ by a third. Thread-safe.
 */
final class ProcessLease {
    // The reasons for losing a lease are constants, so that reporting one needs no memory.
    static final String ENDED = "its lease has ended, or the cluster was restored";
    static final String ERROR = "an error in this process has left a key on its lease in doubt";
    private static final String NOT_RENEWED = "its lease was not renewed in time";

    /** A claim that holds its lock, with the start of the hold by the wall clock and by the monotonic clock. */
    record Held(LockClaim claim, long token, long sinceMillis, long sinceNanos) {}

    final long id;
    final long clusterId;
    final ProcessInfoPublisher presence;
    private final Clock clock;
    private final long validNanos;

    /** The time at which the lease becomes invalid. It is never extended once it has passed. */
    private long validUntilNanos;

    /** The reason why the lease was abandoned, or null if it has not been. */
    private @Nullable String abandoned;

    private long lastUsedNanos;

    /** The claims on this lease. A claim is removed when it is withdrawn, or notified that the lease was abandoned. */
    private final Set<LockClaim> claims = new LinkedHashSet<>();

    /** The claims that hold their locks. Every key is also in {@link #claims}. */
    private final Map<LockClaim, Held> holds = new LinkedHashMap<>();

    ProcessLease(Reply.OfLease granted, long sentNanos, ProcessInfoPublisher presence, Clock clock) {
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

    /** Adds a claim, unless the lease is no longer valid. */
    synchronized boolean maybeAdd(LockClaim claim) {
        return isValid() && claims.add(claim);
    }

    /** Records that a claim has acquired its lock, unless the claim has been removed in the meantime. */
    synchronized void onHeld(LockClaim claim, long token) {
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

    synchronized void remove(LockClaim claim) {
        holds.remove(claim);
        claims.remove(claim);
        lastUsedNanos = clock.nanoTime();
    }

    /** Abandons the lease if it has had no claims for the given time. */
    synchronized void abandonIfUnused(long nanos) {
        if (claims.isEmpty() && clock.nanoTime() - lastUsedNanos > nanos) {
            invalidate("its lease was no longer used");
        }
    }

    /**
     * Invalidates the lease permanently, without allocating memory. The next call of {@link #abandon} notifies the
     * claims.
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
     * Invalidates the lease permanently and notifies its claims. The lease is no longer renewed, so it expires in the
     * cluster. If this method throws, the next call notifies the remaining claims.
     */
    void abandon(String reason) {
        invalidate(reason);
        for (LockClaim claim : claims()) {
            claim.lost.complete(lossReason());
            remove(claim);
        }
    }

    private synchronized List<LockClaim> claims() {
        return List.copyOf(claims);
    }
}
