package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.bytes.CountingStream;
import dev.coracle.node.KeptState;
import dev.coracle.raft.ConfState;
import java.io.InputStream;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Estimates a replica's size from its last snapshot and the entries applied since. Any thread may read the sizes, but
 * may see stale values.
 */
public final class ReplicaSizeTracker {
    /** Observes the growth of a replica. Called on the state machine's thread, where an exception stops the replica. */
    public interface Listener {
        /**
         * Called before the replica's state grows, either by applying an entry or by reading more of a snapshot that is
         * being restored.
         */
        default void beforeGrowth() {}

        /** Called when the replica applies a new Raft configuration, before that configuration becomes visible. */
        default void beforeConfiguration(ConfState configuration) {}
    }

    private static final int STEP_BYTES = 1 << 10;

    private final LongSupplier fileBytes;
    private Listener listener = new Listener() {};

    /** The total size of the entries applied since startup. */
    private long appliedBytes;

    /** The total size of the entries that were applied since startup and are included in the last snapshot. */
    private volatile long coveredBytes;

    private volatile long streamBytes;

    ReplicaSizeTracker(LongSupplier fileBytes) {
        this.fileBytes = fileBytes;
    }

    /**
     * Sets the listener that is notified before the replica grows or changes its configuration. Must be called before
     * the state machine's thread starts.
     */
    public void setListener(Listener value) {
        listener = value;
    }

    /**
     * Returns the size of the last snapshot, including its checkpoint. During a restore, returns the size read so far.
     */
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

    /**
     * Called when the state is captured for a snapshot. The caller must pass the snapshot's size to the returned
     * consumer once the snapshot has been written.
     */
    LongConsumer onPin() {
        long pinnedBytes = appliedBytes;
        return writtenBytes -> {
            streamBytes = writtenBytes;
            coveredBytes = pinnedBytes;
        };
    }

    /** Adopts the sizes that were recorded at the last clean stop. */
    void onResume(KeptState kept) {
        streamBytes = kept.snapshotBytes();
        appliedBytes = kept.logBytes();
    }

    /** Called when a restore starts. Returns a counting wrapper of {@code data}, from which the restore must read. */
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
