package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.internal.snapshot.SnapshotWriter;
import dev.coracle.node.internal.work.SnapshotWriterTask;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits a process to two concurrent snapshot writes. Other snapshot writers wait for a permit without occupying a
 * thread.
 *
 * <p>A writer loses its permit after ten seconds, or as soon as its state machine is found to be blocked. That way one
 * hung state machine cannot prevent the snapshots of other Raft groups.
 */
public final class SnapshotConcurrencyLimiter {
    private static final int PERMITS = 2;
    private static final long EXPIRY_NANOS = 10_000_000_000L;

    /**
     * The interval at which a snapshot writer that is waiting for a permit checks whether the current permit holders
     * are blocked.
     */
    private static final long CHECK_NANOS = 50_000_000;

    /** The writers that hold a permit, oldest first. This field and the next are guarded by this. */
    private final List<Limited> holders = new ArrayList<>(PERMITS);

    /** The snapshot writers that are waiting for a permit. */
    private final Set<Limited> waiting = new LinkedHashSet<>();

    /** Wraps a snapshot writer in a worker that acquires a permit before it writes each snapshot. */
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

    /**
     * Releases the writer's permit, and wakes all waiting writers in order. Waking only the first would not be enough
     * if its node has stopped.
     */
    private synchronized void release(Limited writer) {
        holders.remove(writer);
        waiting.forEach(each -> each.writer.wake());
        waiting.clear();
    }

    private final class Limited implements Agent {
        private final SnapshotWriter writer;
        private long restNanos = Long.MAX_VALUE;

        // These fields describe the snapshot that is being written. Guarded by the SnapshotConcurrencyLimiter instance.
        private @Nullable Thread thread;
        private long expiryNanos;
        private long checkedNanos;

        /**
         * The number of snapshot bytes that had been written at the last check, or -1 if the state machine was not
         * blocked at that check.
         */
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

        /**
         * Checks whether this snapshot writer must give up its permit. It must if the permit has expired, or if its
         * state machine was blocked at two consecutive checks and wrote no snapshot data in between.
         */
        boolean losesPermit(long nowNanos) {
            if (nowNanos - expiryNanos >= 0) {
                return true;
            }
            if (nowNanos - checkedNanos < CHECK_NANOS) {
                return false;
            }
            checkedNanos = nowNanos;
            long before = blockedAtBytes;
            blockedAtBytes =
                    thread != null && BlockedThreadDetector.isWaiting(thread) ? writer.bytesWhileInApplication() : -1;
            return before >= 0 && before == blockedAtBytes;
        }

        @Override
        public int doWork(long nowNanos) {
            restNanos = Long.MAX_VALUE;
            SnapshotWriterTask next = writer.peek();
            if (!(next instanceof SnapshotWriterTask.Write)) {
                // Only a snapshot write needs a permit, so run any other task directly. If there is no task, do not
                // call the writer at all. Another thread could queue a snapshot write just then, and the writer would
                // start it without a permit.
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
