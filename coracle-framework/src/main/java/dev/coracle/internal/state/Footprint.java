package dev.coracle.internal.state;

import dev.coracle.internal.bytes.CountingStream;
import dev.coracle.raft.ConfState;
import java.io.InputStream;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Measures a replica by its last snapshot and the entries behind it. Any thread may read the sizes, and may see earlier values. */
public final class Footprint {
    /** Called on the applier thread. An exception stops the replica. */
    public interface Listener {
        /** The state is about to take an entry, or a further part of a snapshot. */
        default void beforeGrowth() {}

        /** The replica is about to publish a configuration that it has applied. */
        default void beforeConfiguration(ConfState configuration) {}
    }

    private static final int STEP_BYTES = 1 << 10;

    private final LongSupplier fileBytes;
    private Listener listener = new Listener() {};

    /** The bytes of all entries that were applied since the start, and of those that the last snapshot covers. */
    private long appliedBytes;

    private volatile long coveredBytes;
    private volatile long streamBytes;

    Footprint(LongSupplier fileBytes) {
        this.fileBytes = fileBytes;
    }

    /** Called before the applier runs. */
    public void setListener(Listener value) {
        listener = value;
    }

    /** The size of the last snapshot with its checkpoint; during a restore, of the part that was read. */
    public long snapshotBytes() {
        return streamBytes + fileBytes.getAsLong();
    }

    public long logBytes() {
        return Math.max(0, appliedBytes - coveredBytes);
    }

    void beforeEntry(int bytes) {
        listener.beforeGrowth();
        appliedBytes += bytes;
    }

    void beforeConfiguration(ConfState configuration) {
        listener.beforeConfiguration(configuration);
    }

    /** Called when a state is pinned. The result takes its size, once it is written. */
    LongConsumer onPin() {
        long pinnedBytes = appliedBytes;
        return writtenBytes -> {
            streamBytes = writtenBytes;
            coveredBytes = pinnedBytes;
        };
    }

    /** Returns the stream from which a restore has to read. */
    InputStream onRestore(InputStream data) {
        listener.beforeGrowth();
        coveredBytes = appliedBytes;
        streamBytes = 0;
        return new CountingStream(data, (bytes, totalBytes) -> {
            if (totalBytes - streamBytes >= STEP_BYTES) {
                streamBytes = totalBytes;
                listener.beforeGrowth();
            }
        });
    }
}
