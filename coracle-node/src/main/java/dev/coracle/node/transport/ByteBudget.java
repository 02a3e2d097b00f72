package dev.coracle.node.transport;

import dev.coracle.raft.Check;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A memory budget that the groups on a host share for one purpose. Each group draws on it through a {@link Share}. This
 * class is thread-safe.
 *
 * <p>A share may grow to a quarter of what the other shares leave free. Groups that hang or are overloaded therefore
 * leave capacity for the others, and equally busy groups get equal amounts.
 *
 * <p>Two exceptions guarantee progress: a share may always hold a few small items, and an empty share may take one item
 * of any size unless the budget is exhausted. For the second exception, memory held by hanging groups is ignored up to
 * a limit, because it may never be released.
 */
public final class ByteBudget {
    /** What each share may hold even if the budget is used up. */
    private static final int GUARANTEED_BYTES = 8 << 10;

    /**
     * The minimum size of a budget, as a multiple of its largest item. Eight shares that take all they can and never
     * release it then hold at most 15 such items.
     */
    private static final int MIN_ITEMS = 16;

    /** Hanging groups may hold this multiple of the budget's size before they block the other groups. */
    private static final int MAX_HANGING_SIZES = 3;

    // Guarded by this.
    private long size;

    /** The sum of what the shares hold. */
    private long used;

    /** The part of {@link #used} that belongs to hanging owners. */
    private long hanging;

    /** The shares that wait for room, oldest first. Each held nothing when it was refused. */
    private final ArrayDeque<Share> waiting = new ArrayDeque<>();

    /** Creates a budget of {@code size} bytes, of which nothing is used. */
    public ByteBudget(long size) {
        this.size = size;
    }

    /** Opens a share for an owner that never waits for capacity, and so needs no wake-up callback. */
    public Share open(long largestItemBytes) {
        return open(largestItemBytes, () -> {});
    }

    /**
     * Opens a share, and enlarges the budget if it is too small for such items.
     *
     * @param wake tells the owner to call {@link Share#takeOrWait} again; any thread may run it, and it must not block
     */
    public Share open(long largestItemBytes, Runnable wake) {
        synchronized (this) {
            size = Math.max(size, MIN_ITEMS * largestItemBytes);
        }
        serveWaiting();
        return new Share(this, wake);
    }

    /** Returns the bytes that all shares hold. */
    public synchronized long used() {
        return used;
    }

    private synchronized long limit(Share share) {
        return Math.max(GUARANTEED_BYTES, (size - used + share.held) / 4);
    }

    private synchronized long leftByOthers(Share share) {
        return Math.max(0, size - used + share.held);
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
     * Reserves free capacity for the waiting shares and then wakes them, so that a busy share cannot take the capacity
     * first.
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

    /** One group's part of a budget. Thread-safe. */
    public static final class Share {
        /**
         * An unlimited share, for a group that is alone in its process. It accepts everything, counts nothing and takes
         * no lock.
         */
        public static final Share UNLIMITED = new Share(null, () -> {});

        private final @Nullable ByteBudget budget;
        private final Runnable wake;

        // Guarded by the budget.
        private long held;

        /** The part of {@link #held} that was set aside while the owner waited, and that it has not taken yet. */
        private long reserved;

        /**
         * The number of bytes that the owner is waiting for. It is positive exactly while this share is in the budget's
         * wait queue.
         */
        private long wanted;

        private boolean hangs;
        private boolean closed;

        private Share(@Nullable ByteBudget budget, Runnable wake) {
            this.budget = budget;
            this.wake = wake;
        }

        /** Tells whether this share can refuse anything. If not, its owner need not measure what it holds. */
        public boolean isLimited() {
            return budget != null;
        }

        /** Returns how many bytes this share may hold at present, including those that it holds. */
        public long limit() {
            return budget == null ? Long.MAX_VALUE : budget.limit(this);
        }

        /** Returns the part of the whole budget that the other shares do not hold. */
        public long leftByOthers() {
            return budget == null ? Long.MAX_VALUE : budget.leftByOthers(this);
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
         * Acquires the given number of bytes if the budget allows it, and returns true on success. Otherwise, the owner
         * must retry when it is woken, and whenever it has released bytes itself.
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
         * Releases capacity that was reserved for a woken owner, but that the owner no longer needs. An owner that uses
         * {@link #takeOrWait} must call this.
         */
        public void releaseReserved() {
            if (budget != null) {
                budget.releaseReserved(this);
            }
        }

        /** Sets whether this share's owner is hanging, and so cannot release its bytes. */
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
