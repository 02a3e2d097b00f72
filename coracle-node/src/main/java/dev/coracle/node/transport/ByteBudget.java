package dev.coracle.node.transport;

import dev.coracle.raft.Check;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Memory that the groups of a host share for one purpose. Each group draws on it through a {@link Share}. Thread-safe.
 *
 * <p>A share may grow to a quarter of what the other shares have left. So groups that hang or are flooded leave room
 * for the others, and groups that are equally busy get equal parts. Two exceptions keep every group going: a share may
 * always hold a few small items, and an empty share may take one item of any size unless the budget is used up. What
 * hanging owners hold does not count for the latter, up to a limit, since nobody knows when they will release it.
 */
public final class ByteBudget {
    /** What each share may hold even if the budget is used up. */
    private static final int GUARANTEED_BYTES = 8 << 10;

    /**
     * A budget holds at least this many of its largest items. Eight shares that take all they can and never release it
     * then hold at most 15 of them.
     */
    private static final int MIN_ITEMS = 16;

    /** Hanging owners may hold this many times the size without blocking the others. */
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

    /** Opens a share whose owner never waits for room. */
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

    /** Reserves the free room for the waiting shares before it wakes them, so that no busy share takes it first. */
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
        /** The share of a group that has its process to itself. It refuses nothing, counts nothing and takes no lock. */
        public static final Share UNLIMITED = new Share(null, () -> {});

        private final @Nullable ByteBudget budget;
        private final Runnable wake;

        // Guarded by the budget.
        private long held;

        /** The part of {@link #held} that was set aside while the owner waited, and that it has not taken yet. */
        private long reserved;

        /** What the owner waits for. Positive exactly while this share is in the budget's queue. */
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

        /** Takes the bytes if there is room, and returns whether it did. */
        public boolean tryTake(long bytes) {
            return budget == null || budget.tryTake(this, bytes);
        }

        /**
         * Takes the bytes if there is room, and returns whether it did. If not, the owner must try again when it is
         * woken, and whenever it has released bytes of its own.
         */
        public boolean takeOrWait(long bytes) {
            return budget == null || budget.takeOrWait(this, bytes);
        }

        /** Counts bytes that are in memory already, even if there is no room for them. */
        public void take(long bytes) {
            if (budget != null && bytes != 0) {
                budget.add(this, bytes);
            }
        }

        /** Returns bytes that were taken. */
        public void release(long bytes) {
            if (budget != null && bytes != 0) {
                budget.release(this, bytes);
            }
        }

        /** Returns room for which the owner was woken, but which it no longer needed. An owner that waits calls this. */
        public void releaseReserved() {
            if (budget != null) {
                budget.releaseReserved(this);
            }
        }

        /** Says whether the owner hangs, and so cannot release what it holds. */
        public void setHanging(boolean value) {
            if (budget != null) {
                budget.setHanging(this, value);
            }
        }

        /** Returns all that this share holds. Later calls count nothing. */
        public void close() {
            if (budget != null) {
                budget.close(this);
            }
        }
    }
}
