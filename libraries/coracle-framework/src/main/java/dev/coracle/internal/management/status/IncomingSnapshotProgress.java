package dev.coracle.internal.management.status;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.SnapshotMetadata;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** Tracks the progress and failures of the snapshots that a member receives. Thread-safe. */
public final class IncomingSnapshotProgress {
    /**
     * During this many attempts to receive a snapshot, every received byte counts as progress. A later attempt counts
     * as progress only once it has received more bytes than any earlier attempt.
     */
    private static final int COUNTED_ATTEMPTS = 3;

    private static final int STEP_BYTES = 1 << 20;

    private volatile Runnable onStep = () -> {};

    // The following fields are guarded by this object's lock.
    private int attempts;
    private long bytes;
    private long mostBytes;
    private long progress;
    private String lastFailure = "";

    /** Sets a listener that is called after each MiB of a snapshot, on the thread that stores the data. */
    public void onStep(Runnable listener) {
        onStep = listener;
    }

    /** Returns the number of bytes that the latest attempt has stored. */
    public synchronized long bytes() {
        return bytes;
    }

    /** Returns a counter that grows while transfers make progress, but not while they fail repeatedly. */
    public synchronized long progress() {
        return progress;
    }

    /** Returns the reason for the last failed attempt, or the empty string if none has failed. */
    public synchronized String lastFailure() {
        return lastFailure;
    }

    SnapshotStore.Sink create(SnapshotStore store, long group, SnapshotMetadata metadata) throws StorageException {
        synchronized (this) {
            attempts++;
            bytes = 0;
        }
        try {
            return new Attempt(store.create(group, metadata));
        } catch (StorageException e) {
            onFailure(e.getMessage());
            throw e;
        }
    }

    private synchronized void onFailure(@Nullable String reason) {
        lastFailure = "the snapshot was not stored: " + reason;
    }

    /**
     * Adds {@code count} to the number of received bytes. Returns true if the total has reached another multiple of
     * {@link #STEP_BYTES}.
     */
    private synchronized boolean advance(int count) {
        bytes += count;
        progress += attempts <= COUNTED_ATTEMPTS || bytes > mostBytes ? count : 0;
        mostBytes = Math.max(mostBytes, bytes);
        return bytes % STEP_BYTES < count;
    }

    private final class Attempt implements SnapshotStore.Sink {
        private final SnapshotStore.Sink sink;
        private volatile boolean ended;

        Attempt(SnapshotStore.Sink sink) {
            this.sink = sink;
        }

        @Override
        public OutputStream data() {
            return new FilterOutputStream(sink.data()) {
                @Override
                public void write(int value) throws IOException {
                    write(new byte[] {(byte) value}, 0, 1);
                }

                @Override
                public void write(byte[] source, int offset, int length) throws IOException {
                    try {
                        out.write(source, offset, length);
                    } catch (IOException e) {
                        fail(e.getMessage());
                        throw e;
                    }
                    if (advance(length)) {
                        onStep.run();
                    }
                }
            };
        }

        @Override
        public void commit() throws StorageException, IOException {
            try {
                sink.commit();
                ended = true;
            } catch (StorageException | IOException e) {
                fail(e.getMessage());
                throw e;
            }
        }

        @Override
        public void close() {
            sink.close();
            fail("its transfer was interrupted");
        }

        private void fail(@Nullable String reason) {
            if (!ended) {
                ended = true;
                onFailure(reason);
            }
        }
    }
}
