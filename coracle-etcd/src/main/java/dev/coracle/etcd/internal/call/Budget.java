package dev.coracle.etcd.internal.call;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the memory of the requests of one kind of call. A connection may use half of it; beyond that, the call that grows is
 * evicted. When the whole is used up, the largest calls are evicted, so that whoever hoards cannot keep others out. Thread-safe.
 */
final class Budget {
    /** A call up to this size is not counted. The limits on calls and streams bound their sum. */
    private static final int SMALL_BYTES = 2 << 10;

    /** Half of this has room for a window and the largest message. */
    private static final long MIN_BYTES = 8 << 20;

    /**
     * A connection that holds no more than this may use a reserve of an eighth more, and is not blamed while the memory of evicted
     * calls is still taken.
     */
    private static final int MODEST_BYTES = 32 << 10;

    private final long maxBytes;

    /** Guarded by this, like all counts. */
    private final Set<Claim> evictable = new LinkedHashSet<>();

    private long usedBytes;

    /** What evicted calls hold until their event loops get to them. It is not part of {@link #usedBytes}. */
    private long evictedBytes;

    Budget(long maxBytes) {
        this.maxBytes = Math.max(MIN_BYTES, maxBytes);
    }

    /** What the calls of one connection use. */
    final class Share {
        private long bytes;
        private long evictedBytes;

        /** @param onEvicted runs at most once, on any thread and under the budget's lock, so it only passes the news on */
        Claim newClaim(Runnable onEvicted) {
            return new Claim(this, onEvicted);
        }
    }

    /** What one call uses. Only one thread may resize it. */
    final class Claim {
        private final Share share;
        private final Runnable onEvicted;
        private long bytes;
        private volatile boolean evicted;

        private Claim(Share share, Runnable onEvicted) {
            this.share = share;
            this.onEvicted = onEvicted;
        }

        boolean isEvicted() {
            return evicted;
        }

        void resize(long newBytes) {
            if (newBytes > SMALL_BYTES || bytes != 0) {
                count(newBytes > SMALL_BYTES ? newBytes : 0);
            }
        }

        /** Protects the call from eviction until it is resized. Returns false if it is too late for that. */
        boolean maybePin() {
            if (bytes != 0) {
                synchronized (Budget.this) {
                    evictable.remove(this);
                }
            }
            return !evicted;
        }

        private void count(long newBytes) {
            synchronized (Budget.this) {
                long added = newBytes - bytes;
                bytes = newBytes;
                if (evicted) {
                    evictedBytes += added;
                    share.evictedBytes += added;
                    return;
                }
                usedBytes += added;
                share.bytes += added;
                if (bytes == 0) {
                    evictable.remove(this);
                } else {
                    evictable.add(this);
                }
                if (added > 0) {
                    makeRoom();
                }
            }
        }

        private void makeRoom() {
            // Many connections could fill the heap before the memory of the evicted calls is free.
            boolean flooded = usedBytes + evictedBytes > maxBytes + maxBytes / 2;
            if (share.bytes > maxBytes / 2 || (flooded && share.bytes + share.evictedBytes > MODEST_BYTES)) {
                evict();
            }
            while (usedBytes > maxBytes && !evictable.isEmpty()) {
                Claim largest = Collections.max(evictable, Comparator.comparingLong(claim -> claim.bytes));
                // Pinned calls, such as waiters with long values, may keep the whole for any time.
                if (largest.share.bytes <= MODEST_BYTES && usedBytes <= maxBytes + maxBytes / 8) {
                    break;
                }
                largest.evict();
            }
        }

        private void evict() {
            evicted = true;
            evictable.remove(this);
            usedBytes -= bytes;
            share.bytes -= bytes;
            evictedBytes += bytes;
            share.evictedBytes += bytes;
            onEvicted.run();
        }
    }
}
