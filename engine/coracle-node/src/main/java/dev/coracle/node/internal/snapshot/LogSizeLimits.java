package dev.coracle.node.internal.snapshot;

import dev.coracle.node.internal.base.NodeSettings;
import java.util.function.LongSupplier;

/**
 * Computes two limits on a node's log size: the bytes of entries kept before the latest snapshot, and the bytes allowed
 * after it. Each limit is normally {@code snapshotBytes}. If many Raft groups share the disk and {@code snapshotBytes}
 * was not set explicitly, the limits shrink with the free disk space, so that the logs cannot fill the disk. Used only
 * by the node's event loop.
 */
public final class LogSizeLimits {
    /**
     * The free disk space is divided by this number to get a Raft group's log size limit. A group may use that much
     * both before and after its latest snapshot, so the logs of 256 groups fit into the free space.
     */
    private static final int SPARE_DIVISOR = 512;

    /**
     * The minimum amount of log data between two snapshots, in bytes. If a group's share of the free disk space is
     * smaller than this, the group keeps no entries from before its latest snapshot.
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
    public LogSizeLimits(NodeSettings settings, LongSupplier spareBytes) {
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

    /** Returns how many bytes of log entries may be kept from before the latest snapshot. */
    long beforeSnapshot() {
        return bytes;
    }

    /** Returns how many bytes of log entries may follow the latest snapshot before a new snapshot is due. */
    long afterSnapshot() {
        return bytes == 0 ? MIN_BYTES : bytes;
    }
}
