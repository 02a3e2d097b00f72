package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.internal.snapshot.SnapshotWriter;
import dev.coracle.node.internal.work.SnapshotWork;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets two nodes of a host write a snapshot at once. The others wait without a thread. State machines that block or hang must
 * not stop the snapshots of all groups. So a writer loses its permit as soon as it is found blocked, or else after ten seconds.
 */
public final class SnapshotPermits {
    private static final int PERMITS = 2;
    private static final long EXPIRY_NANOS = 10_000_000_000L;

    /** How often a waiting writer checks whether those with a permit are blocked. */
    private static final long CHECK_NANOS = 50_000_000;

    /** Oldest first. Guarded by this, like the next field. */
    private final List<Limited> holders = new ArrayList<>(PERMITS);

    /** The writers that were refused since a permit was last returned. */
    private final Set<Limited> waiting = new LinkedHashSet<>();

    /** Returns an agent that runs {@code writer} while the node runs, and begins a snapshot only with a permit. */
    public Agent limit(SnapshotWriter writer) {
        return new Limited(writer);
    }

    private synchronized boolean maybeAcquire(Limited writer, long nowNanos) {
        if (holders.size() == PERMITS && !holders.removeIf(holder -> holder.losesPermit(nowNanos))) {
            waiting.add(writer);
            return false;
        }
        waiting.remove(writer);
        writer.begin(nowNanos);
        holders.add(writer);
        return true;
    }

    /** Wakes all that wait, in order. Waking only the first would fail if its node has stopped. */
    private synchronized void release(Limited writer) {
        holders.remove(writer);
        waiting.forEach(each -> each.writer.wake());
        waiting.clear();
    }

    private final class Limited implements Agent {
        private final SnapshotWriter writer;
        private long restNanos = Long.MAX_VALUE;

        // Describe the snapshot that is being written. Guarded by the permits.
        private @Nullable Thread thread;
        private long expiryNanos;
        private long checkedNanos;

        /** The bytes written by the last check, if that found the state machine waiting; otherwise -1. */
        private long blockedAtBytes;

        Limited(SnapshotWriter writer) {
            this.writer = writer;
        }

        void begin(long nowNanos) {
            thread = Thread.currentThread();
            expiryNanos = nowNanos + EXPIRY_NANOS;
            checkedNanos = nowNanos;
            blockedAtBytes = -1;
        }

        /** True if the permit has expired, or if two checks in a row find the state machine waiting at the same byte. */
        boolean losesPermit(long nowNanos) {
            if (nowNanos - expiryNanos >= 0) {
                return true;
            }
            if (nowNanos - checkedNanos < CHECK_NANOS) {
                return false;
            }
            checkedNanos = nowNanos;
            long before = blockedAtBytes;
            blockedAtBytes = thread != null && ThreadActivity.isWaiting(thread) ? writer.bytesWhileInApplication() : -1;
            return before >= 0 && before == blockedAtBytes;
        }

        @Override
        public int doWork(long nowNanos) {
            restNanos = Long.MAX_VALUE;
            SnapshotWork next = writer.peek();
            if (!(next instanceof SnapshotWork.Write)) {
                // A write may arrive at any moment, so the writer must not look at an empty queue itself.
                return next == null ? 0 : writer.doWork(nowNanos);
            }
            if (!maybeAcquire(this, nowNanos)) {
                restNanos = CHECK_NANOS;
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
