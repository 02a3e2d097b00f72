package dev.coracle.transport.grpc.internal.snapshots;

import java.time.Duration;

/** The slowest disk that a transfer waits for, where an older peer reads or syncs a whole snapshot in silence. */
final class SlowDisk {
    private static final long BYTES_PER_SECOND = 4 << 20;

    private SlowDisk() {}

    /** Extends a timeout by the time that such a disk needs for so many bytes. */
    static Duration allowFor(long bytes, Duration timeout) {
        return timeout.plusSeconds(bytes / BYTES_PER_SECOND);
    }
}
