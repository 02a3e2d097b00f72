package dev.coracle.etcd.internal.call;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the request memory of one kind of call. A connection may use half of the budget; beyond that, its growing call
 * is evicted. When the whole budget is used, the largest calls are evicted, so that one client cannot lock out the
 * others. Thread-safe.
 */
final class Budget {
    /** A call up to this size is not counted. The limits on calls and streams bound their sum. */
    private static final int SMALL_BYTES = 2 << 10;

    /** The minimum budget. Half of it holds one flow-control window and the largest message. */
    private static final long MIN_BYTES = 8 << 20;

    /**
     * A connection that holds at most this many bytes may use a reserve of an eighth beyond the budget. Its calls are
     * also not evicted merely because other evicted calls still hold memory.
     */
    private static final int MODEST_BYTES = 32 << 10;

    private final long maxBytes;

    /** The claims that may be evicted. This field and all counters are guarded by this. */
    private final Set<Claim> evictable = new LinkedHashSet<>();

    private long usedBytes;

    /**
     * The memory that evicted calls hold until their event loops release it. It is not included in {@link #usedBytes}.
     */
    private long evictedBytes;

    Budget(long maxBytes) {
        this.maxBytes = Math.max(MIN_BYTES, maxBytes);
    }

    /** The request memory used by the calls of one connection. */
    final class Share {
        private long bytes;
        private long evictedBytes;

        /**
         * Creates the claim for a new call.
         *
         * @param onEvicted runs at most once, on any thread and under the budget's lock, so it should only schedule
         *     work
         */
        Claim newClaim(Runnable onEvicted) {
            return new Claim(this, onEvicted);
        }
    }

    /** The request memory used by one call. Only one thread may resize a claim. */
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

        /**
         * Protects the call from eviction until its claim is resized. Returns false if the call has already been
         * evicted.
         */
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
                // Let small connections use the reserve, because pinned calls, such as lock waiters with long values,
                // may hold the whole budget indefinitely.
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
