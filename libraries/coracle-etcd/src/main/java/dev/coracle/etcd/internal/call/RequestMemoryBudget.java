package dev.coracle.etcd.internal.call;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the total memory of the requests of one kind of call (unary or streaming). Thread-safe.
 *
 * <p>The limit is enforced by evicting calls, which means refusing them and freeing their requests. A call is evicted
 * if its request takes its connection above half of the budget. If the whole budget is used up, the largest calls are
 * evicted, so that one client cannot lock out the others.
 */
final class RequestMemoryBudget {
    /**
     * The request size up to which a call is not charged to the budget. The total memory of such calls is still
     * bounded, because the number of calls and streams is limited.
     */
    private static final int SMALL_BYTES = 2 << 10;

    /**
     * The minimum size of the budget. One connection may use half of the budget, and that half must fit one HTTP/2
     * flow-control window plus the largest message.
     */
    private static final long MIN_BYTES = 8 << 20;

    /**
     * A connection that uses at most this much memory counts as small, and is favored in two ways. First, small
     * connections together may exceed the budget by an eighth. Second, their calls are accepted even while the memory
     * of refused calls has yet to be freed.
     */
    private static final int MODEST_BYTES = 32 << 10;

    private final long maxBytes;

    /**
     * The memory reservations of the calls that may be evicted when the budget is used up. This field and all byte
     * counters are guarded by the budget's lock.
     */
    private final Set<Claim> evictable = new LinkedHashSet<>();

    private long usedBytes;

    /**
     * The memory still occupied by calls that were refused to free space (evicted), until their event loops release it.
     * It is not included in {@link #usedBytes}.
     */
    private long evictedBytes;

    RequestMemoryBudget(long maxBytes) {
        this.maxBytes = Math.max(MIN_BYTES, maxBytes);
    }

    /** The request memory used by the calls of one connection. */
    final class Share {
        private long bytes;
        private long evictedBytes;

        /**
         * Creates an empty memory reservation for a new call.
         *
         * @param onEvicted runs at most once, if the call must be refused to free memory; it may run on any thread and
         *     with the budget's lock held, so it should only schedule work
         */
        Claim newClaim(Runnable onEvicted) {
            return new Claim(this, onEvicted);
        }
    }

    /** The memory that is reserved for the requests of one call. Only one thread may resize the reservation. */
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
         * Prevents this call from being refused to free memory (evicted), until its reservation is next resized.
         * Returns false if the call has already been evicted.
         */
        boolean maybePin() {
            if (bytes != 0) {
                synchronized (RequestMemoryBudget.this) {
                    evictable.remove(this);
                }
            }
            return !evicted;
        }

        private void count(long newBytes) {
            synchronized (RequestMemoryBudget.this) {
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
            // Also count the memory that evicted calls have not freed yet. Otherwise many connections together could
            // fill the heap before that memory is freed.
            boolean flooded = usedBytes + evictedBytes > maxBytes + maxBytes / 2;
            if (share.bytes > maxBytes / 2 || (flooded && share.bytes + share.evictedBytes > MODEST_BYTES)) {
                evict();
            }
            while (usedBytes > maxBytes && !evictable.isEmpty()) {
                Claim largest = Collections.max(evictable, Comparator.comparingLong(claim -> claim.bytes));
                // Let connections that use little memory exceed the budget by an eighth. Otherwise they could be locked
                // out indefinitely when the budget is filled by calls that cannot be evicted, such as lock waiters with
                // long values.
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
