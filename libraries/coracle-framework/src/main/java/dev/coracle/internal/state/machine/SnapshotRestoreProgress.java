package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.bytes.CountingStream;
import java.io.InputStream;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the bytes read while restoring snapshots, which distinguishes a long restore from one that hangs. Thread-safe.
 */
final class SnapshotRestoreProgress {
    private final LongAdder bytes = new LongAdder();

    long bytes() {
        return bytes.sum();
    }

    InputStream watch(InputStream data) {
        return new CountingStream(data, (count, totalBytes) -> bytes.add(count));
    }
}
