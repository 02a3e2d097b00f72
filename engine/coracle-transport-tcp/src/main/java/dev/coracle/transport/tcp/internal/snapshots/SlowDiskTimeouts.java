package dev.coracle.transport.tcp.internal.snapshots;

import java.time.Duration;

/**
 * Extends the timeouts of snapshot transfers to allow for a slow disk. This is needed because a peer that runs an older
 * release sends nothing while it reads or syncs a whole snapshot.
 */
final class SlowDiskTimeouts {
    private static final long BYTES_PER_SECOND = 4 << 20;

    private SlowDiskTimeouts() {}

    /** Extends a timeout by the time that the slowest supported disk needs for the given number of bytes. */
    static Duration allowFor(long bytes, Duration timeout) {
        return timeout.plusSeconds(bytes / BYTES_PER_SECOND);
    }
}
