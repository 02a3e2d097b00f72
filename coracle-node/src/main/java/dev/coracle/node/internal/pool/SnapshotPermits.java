package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.internal.snapshot.SnapshotWriter;
import dev.coracle.node.internal.work.SnapshotWork;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Lets two nodes of a host write a snapshot at once. The others wait without a thread. A permit expires after ten
 * seconds, or two state machines that hang would stop the snapshots of all groups.
 */
public final class SnapshotPermits {
    private static final int PERMITS = 2;
    private static final long EXPIRY_NANOS = 10_000_000_000L;

    /** Oldest first. Guarded by this, like the next field. */
    private final List<Limited> holders = new ArrayList<>(PERMITS);

    /** The writers that were refused since a permit was last returned. */
    private final Set<Limited> waiting = new LinkedHashSet<>();

    /** Returns an agent that runs {@code writer} while the node runs, and begins a snapshot only with a permit. */
    public Agent limit(SnapshotWriter writer) {
        return new Limited(writer);
    }

    /** Returns 0 if the writer has got a permit, and otherwise the time until one expires. */
    private synchronized long acquire(Limited writer, long nowNanos) {
        if (holders.size() == PERMITS) {
            long leftNanos = holders.get(0).expiryNanos - nowNanos;
            if (leftNanos > 0) {
                waiting.add(writer);
                return leftNanos;
            }
            holders.remove(0);
        }
        waiting.remove(writer);
        writer.expiryNanos = nowNanos + EXPIRY_NANOS;
        holders.add(writer);
        return 0;
    }

    /** Wakes all that wait, in order. Waking only the first would fail if its node has stopped. */
    private synchronized void release(Limited writer) {
        holders.remove(writer);
        waiting.forEach(each -> each.writer.wake());
        waiting.clear();
    }

    private final class Limited implements Agent {
        private final SnapshotWriter writer;
        private long expiryNanos;
        private long restNanos = Long.MAX_VALUE;

        Limited(SnapshotWriter writer) {
            this.writer = writer;
        }

        @Override
        public int doWork(long nowNanos) {
            restNanos = Long.MAX_VALUE;
            SnapshotWork next = writer.peek();
            if (!(next instanceof SnapshotWork.Write)) {
                // A write may arrive at any moment, so the writer must not look at an empty queue itself.
                return next == null ? 0 : writer.doWork(nowNanos);
            }
            long waitNanos = acquire(this, nowNanos);
            if (waitNanos > 0) {
                restNanos = waitNanos;
                return 0;
            }
            try {
                return writer.doWork(nowNanos);
            } finally {
                release(this);
            }
        }

        @Override
        public long restNanos(long nowNanos) {
            return restNanos;
        }

        @Override
        public String name() {
            return writer.name();
        }

        @Override
        public void onWork(Runnable wakeUp) {
            writer.onWork(wakeUp);
        }
    }
}
