package dev.coracle.node.internal.snapshot;

import dev.coracle.node.internal.base.NodeSettings;
import java.util.function.LongSupplier;

/**
 * Computes how many bytes of log entries a node keeps before and after its latest snapshot. Each limit is normally
 * {@code snapshotBytes}. If many Raft groups share the disk and that setting has its default value, the limits shrink
 * with the free disk space, so that the logs cannot fill the disk. Used only by the node's event loop.
 */
public final class LogAllowance {
    /**
     * The free disk space is divided by this number to get a Raft group's log size limit. The limit applies once before
     * and once after the group's snapshot, so the logs of 256 groups together fit into the free space.
     */
    private static final int SPARE_DIVISOR = 512;

    /**
     * The smallest amount of new log data, in bytes, that triggers a snapshot. If the log size limit computed from the
     * free disk space is below this value, entries that a snapshot covers are not kept at all.
     */
    private static final long MIN_BYTES = 64 << 10;

    private final long maxBytes;
    private final boolean followsDisk;
    private final LongSupplier spareBytes;

    private long bytes;

    /**
     * Creates the log size limits for one node. {@code spareBytes} supplies the number of bytes by which the log can
     * still grow on its disk, and must not block.
     */
    public LogAllowance(NodeSettings settings, LongSupplier spareBytes) {
        this.maxBytes = settings.snapshotBytes;
        this.followsDisk = settings.budgets != null && !settings.snapshotBytesGiven;
        this.spareBytes = spareBytes;
        this.bytes = maxBytes;
    }

    /** Recomputes the limit from the current free disk space. */
    public void tick() {
        if (followsDisk) {
            long share = spareBytes.getAsLong() / SPARE_DIVISOR;
            bytes = share < MIN_BYTES ? 0 : Math.min(maxBytes, share);
        }
    }

    /** Returns how many bytes of the log entries that the latest snapshot already covers may be kept. */
    long beforeSnapshot() {
        return bytes;
    }

    /** Returns how many bytes of log entries may follow the latest snapshot before a new snapshot is due. */
    long afterSnapshot() {
        return bytes == 0 ? MIN_BYTES : bytes;
    }
}
