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
 * A lease as its holder sees it. It is valid for three quarters of its TTL from when the last confirmed grant or renewal was
 * <em>sent</em>. Every member counts the whole TTL from a later moment, so the cluster cannot end the lease before, even if
 * clock rates differ by a third. Thread-safe.
 */
final class ProcessLease {
    // Reasons for a loss. As constants, they exist before memory runs out.
    static final String ENDED = "its lease has ended, or the cluster was restored";
    static final String ERROR = "an error in this process has left a key on its lease in doubt";
    private static final String NOT_RENEWED = "its lease was not renewed in time";

    /** A claim that holds its lock, and when it began to by the calendar and by the monotonic clock. */
    record Held(Claim claim, long token, long sinceMillis, long sinceNanos) {}

    final long id;
    final long clusterId;
    final Presence presence;
    private final Clock clock;
    private final long validNanos;

    /** Invariant: once the clock has passed this, it is never moved again. */
    private long validUntilNanos;

    /** Why the lease was abandoned; null until then. */
    private @Nullable String abandoned;

    private long lastUsedNanos;

    /** A claim stays until it is withdrawn, or was told that the lease is abandoned. */
    private final Set<Claim> claims = new LinkedHashSet<>();

    /** Invariant: its keys are among {@link #claims}. */
    private final Map<Claim, Held> holds = new LinkedHashMap<>();

    ProcessLease(Reply.OfLease granted, long sentNanos, Presence presence, Clock clock) {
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

    /** How long it stays valid without another confirmation; 0 or less if it is not. */
    synchronized long leftNanos() {
        return abandoned != null ? 0 : validUntilNanos - clock.nanoTime();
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

    /** Notes that a claim has got its lock, unless it was removed meanwhile. */
    synchronized void onHeld(Claim claim, long token) {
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

    synchronized void remove(Claim claim) {
        holds.remove(claim);
        claims.remove(claim);
        lastUsedNanos = clock.nanoTime();
    }

    /** Abandons the lease if it has had no claim for so long. */
    synchronized void abandonIfUnused(long nanos) {
        if (claims.isEmpty() && clock.nanoTime() - lastUsedNanos > nanos) {
            invalidate("its lease was no longer used");
        }
    }

    /** Makes the lease invalid for good. Needs no memory, and leaves it to the next {@link #abandon} to tell the claims. */
    synchronized void invalidate(String reason) {
        if (abandoned == null) {
            abandoned = reason;
        }
    }

    /** Why the lease is not valid. */
    synchronized String lossReason() {
        return abandoned == null ? NOT_RENEWED : abandoned;
    }

    /**
     * Makes the lease invalid for good, and tells its claims. The cluster ends it, since it is no longer renewed. If this throws,
     * the next call tells the remaining claims.
     */
    void abandon(String reason) {
        invalidate(reason);
        for (Claim claim : claims()) {
            claim.lost.complete(lossReason());
            remove(claim);
        }
    }

    private synchronized List<Claim> claims() {
        return List.copyOf(claims);
    }
}
