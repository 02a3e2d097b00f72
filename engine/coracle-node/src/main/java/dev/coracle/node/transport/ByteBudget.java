package dev.coracle.node.transport;

import dev.coracle.raft.Check;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A memory limit that the Raft groups in one process share for one purpose, such as caching. Each group acquires memory
 * through its own {@link Share}. This class is thread-safe.
 *
 * <p>A group may use up to a quarter of the memory that the other groups leave free. A hung or overloaded group
 * therefore cannot starve the others.
 *
 * <p>Two rules guarantee progress. First, a group may always use a few kilobytes. Second, a group that holds no memory
 * may acquire one item of any size, unless the whole budget is used up. Hung groups may never release their memory, so
 * up to a limit, that memory does not count as using up the budget.
 */
public final class ByteBudget {
    /** The number of bytes that each Raft group may always use, even if the budget is exhausted. */
    private static final int GUARANTEED_BYTES = 8 << 10;

    /**
     * The minimum size of a memory budget, as a multiple of the largest single allocation. With this factor, a Raft
     * group can still make that allocation while eight other groups each hold their maximum.
     */
    private static final int MIN_ITEMS = 16;

    /**
     * The maximum amount of memory held by hung Raft groups that is not counted against the budget, as a multiple of
     * the budget's size. Such memory may never be released, so counting it would block the other groups.
     */
    private static final int MAX_HANGING_SIZES = 3;

    // The following fields are guarded by this object's lock.
    private long size;

    /** The total number of bytes that all Raft groups have acquired. */
    private long used;

    /** The number of bytes that hung Raft groups hold and cannot release. They are included in {@link #used}. */
    private long hanging;

    /** The number of shares that hold memory. */
    private int holders;

    /**
     * The shares (one per Raft group) that are waiting for free memory, oldest first. A group waits here only if it
     * holds no memory. Other groups need no wake-up, because they retry whenever they release memory.
     */
    private final ArrayDeque<Share> waiting = new ArrayDeque<>();

    /** Creates a budget of {@code size} bytes, of which nothing is used. */
    public ByteBudget(long size) {
        this.size = size;
    }

    /**
     * Creates a share of this budget that has no wake-up callback. Use this method for a Raft group that never waits
     * for memory to become available.
     */
    public Share open(long largestItemBytes) {
        return open(largestItemBytes, () -> {});
    }

    /**
     * Creates a share of this budget for one Raft group. The budget is enlarged if it cannot hold 16 items of size
     * {@code largestItemBytes}.
     *
     * @param wake called when memory becomes available, so that the group retries {@link Share#takeOrWait}; it may be
     *     called on any thread, and must not block
     */
    public Share open(long largestItemBytes, Runnable wake) {
        synchronized (this) {
            size = Math.max(size, MIN_ITEMS * largestItemBytes);
        }
        serveWaiting();
        return new Share(this, wake);
    }

    /** Returns the number of bytes that all Raft groups together have acquired from this budget. */
    public synchronized long used() {
        return used;
    }

    private synchronized double fill() {
        return (double) used / size;
    }

    private synchronized long limit(Share share) {
        return Math.max(GUARANTEED_BYTES, (size - used + share.held) / 4);
    }

    private synchronized long leftByOthers(Share share) {
        return Math.max(0, size - used + share.held);
    }

    private synchronized long proportionalLimit(Share share, double fraction) {
        long target = (long) (size * fraction);
        return used <= target ? share.held + target - used : (long) ((double) share.held * target / used);
    }

    private synchronized long equalPart() {
        return size / Math.max(1, holders);
    }

    private synchronized long room(Share share) {
        return Math.max(0, limit(share) - share.held + share.reserved);
    }

    private synchronized boolean isUsedUp() {
        return used - Math.min(hanging, MAX_HANGING_SIZES * size) >= size;
    }

    private void setHanging(Share share, boolean hangs) {
        synchronized (this) {
            if (share.hangs == hangs) {
                return;
            }
            share.hangs = hangs;
            hanging += hangs ? share.held : -share.held;
        }
        serveWaiting();
    }

    private synchronized boolean tryTake(Share share, long bytes) {
        boolean fits = share.held + bytes <= limit(share) || (share.held == 0 && !isUsedUp() && waiting.isEmpty());
        if (fits) {
            add(share, bytes);
        }
        return fits;
    }

    private boolean takeOrWait(Share share, long bytes) {
        synchronized (this) {
            if (share.reserved == 0) {
                if (tryTake(share, bytes)) {
                    return true;
                }
                if (share.held == 0 && !share.closed) {
                    if (share.wanted == 0) {
                        waiting.addLast(share);
                    }
                    share.wanted = Math.max(1, bytes);
                }
                return false;
            }
            add(share, bytes - share.reserved);
            share.reserved = 0;
        }
        serveWaiting();
        return true;
    }

    private synchronized void add(Share share, long bytes) {
        if (!share.closed) {
            Check.that(share.held + bytes >= 0, "%d bytes are released, but %d are held", -bytes, share.held);
            holders += Long.signum(share.held + bytes) - Long.signum(share.held);
            share.held += bytes;
            used += bytes;
            hanging += share.hangs ? bytes : 0;
        }
    }

    private void release(Share share, long bytes) {
        boolean anyWaits;
        synchronized (this) {
            add(share, -bytes);
            anyWaits = !waiting.isEmpty();
        }
        if (anyWaits) {
            serveWaiting();
        }
    }

    private void releaseReserved(Share share) {
        long bytes;
        synchronized (this) {
            bytes = share.reserved;
            share.reserved = 0;
        }
        release(share, bytes);
    }

    private void close(Share share) {
        synchronized (this) {
            add(share, -share.held);
            share.closed = true;
            share.reserved = 0;
            if (share.wanted > 0) {
                share.wanted = 0;
                waiting.remove(share);
            }
        }
        serveWaiting();
    }

    /**
     * Reserves free memory for each waiting Raft group, and then wakes that group. Reserving first prevents another
     * group from taking the memory in between.
     */
    private void serveWaiting() {
        for (Share next = reserveForNext(); next != null; next = reserveForNext()) {
            next.wake.run();
        }
    }

    private synchronized @Nullable Share reserveForNext() {
        Share next = isUsedUp() ? null : waiting.pollFirst();
        if (next != null) {
            add(next, next.wanted);
            next.reserved += next.wanted;
            next.wanted = 0;
        }
        return next;
    }

    /** The memory that one Raft group has acquired from the shared budget. Thread-safe. */
    public static final class Share {
        /**
         * An unlimited share, for a group that is alone in its process. It accepts everything, counts nothing and takes
         * no lock.
         */
        public static final Share UNLIMITED = new Share(null, () -> {});

        private final @Nullable ByteBudget budget;
        private final Runnable wake;

        // The following fields are guarded by the lock of the enclosing ByteBudget.
        private long held;

        /**
         * The bytes that were set aside for this share's Raft group while it waited for memory, and that it has not
         * acquired yet. They are included in {@link #held}.
         */
        private long reserved;

        /**
         * The number of bytes that this share's Raft group is waiting for. It is positive exactly while this share is
         * in the budget's wait queue.
         */
        private long wanted;

        private boolean hangs;
        private boolean closed;

        private Share(@Nullable ByteBudget budget, Runnable wake) {
            this.budget = budget;
            this.wake = wake;
        }

        /**
         * Checks whether this share belongs to a limited budget. If not, its owner can skip computing the sizes of its
         * items.
         */
        public boolean isLimited() {
            return budget != null;
        }

        /**
         * Returns how many bytes of the shared memory budget this share's owner may use at present, including those
         * that it already uses.
         */
        public long limit() {
            return budget == null ? Long.MAX_VALUE : budget.limit(this);
        }

        /** Returns the size of the shared memory budget, minus the bytes that all its other users have acquired. */
        public long leftByOthers() {
            return budget == null ? Long.MAX_VALUE : budget.leftByOthers(this);
        }

        /**
         * Returns how many bytes this share may hold if all shares together are to fill at most {@code fraction} of the
         * budget. This share may use all of that memory that is free, and gives up its proportion of any excess.
         */
        public long proportionalLimit(double fraction) {
            return budget == null ? Long.MAX_VALUE : budget.proportionalLimit(this, fraction);
        }

        /** Returns the size of the shared memory budget, divided by the number of shares that hold memory. */
        public long equalPart() {
            return budget == null ? Long.MAX_VALUE : budget.equalPart();
        }

        /** Returns the fraction of the shared memory budget that all its users together have acquired. */
        public double budgetFill() {
            return budget == null ? 0 : budget.fill();
        }

        /** Returns how many more bytes this share may take at present. */
        public long room() {
            return budget == null ? Long.MAX_VALUE : budget.room(this);
        }

        /** Acquires the given number of bytes if the budget allows it, and returns true on success. */
        public boolean tryTake(long bytes) {
            return budget == null || budget.tryTake(this, bytes);
        }

        /**
         * Tries to acquire the given number of bytes, and returns true on success. After a failure, the caller must
         * retry when this share's wake-up callback runs, and also whenever the caller has released bytes.
         */
        public boolean takeOrWait(long bytes) {
            return budget == null || budget.takeOrWait(this, bytes);
        }

        /** Charges bytes that are already in memory to this share, even if they exceed its limit. */
        public void take(long bytes) {
            if (budget != null && bytes != 0) {
                budget.add(this, bytes);
            }
        }

        /** Releases previously acquired bytes to the budget. */
        public void release(long bytes) {
            if (budget != null && bytes != 0) {
                budget.release(this, bytes);
            }
        }

        /**
         * Releases any memory that is reserved for this share but was not acquired. The budget reserves memory before
         * it wakes a share whose {@link #takeOrWait} has failed. Every user of {@code takeOrWait} must call this
         * method, or that memory stays unavailable to other shares.
         */
        public void releaseReserved() {
            if (budget != null) {
                budget.releaseReserved(this);
            }
        }

        /** Sets whether the Raft group that owns this share is hung, and so cannot release its memory. */
        public void setHanging(boolean value) {
            if (budget != null) {
                budget.setHanging(this, value);
            }
        }

        /** Releases all bytes that this share holds. Later calls on this share are not counted. */
        public void close() {
            if (budget != null) {
                budget.close(this);
            }
        }
    }
}
