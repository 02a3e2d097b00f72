package dev.coracle.node.internal.snapshot;

import dev.coracle.node.internal.base.NodeSettings;
import java.util.function.LongSupplier;

/**
 * Decides how many bytes of log entries a node keeps before and after its latest snapshot. The limit is
 * {@code snapshotBytes}, but its default shrinks with the free space on a host's disk, so that the logs of many groups
 * cannot fill the disk. Used only by the node's event loop.
 */
public final class LogAllowance {
    /**
     * Each limit is the free space divided by this number. With 256 groups and two limits each (before and after the
     * snapshot), all logs together use at most the free space.
     */
    private static final int SPARE_DIVISOR = 512;

    /** The minimum size of log entries that justifies taking a snapshot, or keeping the file that holds them. */
    private static final long MIN_BYTES = 64 << 10;

    private final long maxBytes;
    private final boolean followsDisk;
    private final LongSupplier spareBytes;

    private long bytes;

    /** Creates the allowance. {@code spareBytes} tells how much the log can still grow, and must not block. */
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

    /** Returns how many bytes of entries may be kept although a snapshot covers them. */
    long beforeSnapshot() {
        return bytes;
    }

    /** Returns how many bytes of entries justify the next snapshot. */
    long afterSnapshot() {
        return bytes == 0 ? MIN_BYTES : bytes;
    }
}
