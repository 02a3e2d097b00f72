package dev.coracle.wal;

import dev.coracle.node.Clock;
import dev.coracle.node.StorageObserver;
import dev.coracle.raft.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a write-ahead log. The defaults match etcd's where etcd has an equivalent setting.
 *
 * @param group the ID of the Raft group whose log this is
 * @param segmentBytes the size to which segment files are preallocated. The log switches to a new segment at the first
 *     sync after the current one has reached this size
 * @param maxBatchBytes the maximum number of bytes written between two syncs, which also limits the size of a record.
 *     Recovery uses this value to distinguish a torn write from corruption, so never open a log with a smaller value
 *     than it was written with
 * @param lowSpaceBytes the free disk space below which {@link WalLogStore#hasSpace} returns false
 * @param metadata the bytes to store in each segment's header. Opening an existing log fails if its metadata differs.
 *     With null, a new log has no metadata, and an existing log's metadata is not checked
 * @param observer the observer of syncs and segment operations
 * @param clock the clock that measures the durations reported to the observer
 */
public record WalOptions(
        long group,
        long segmentBytes,
        int maxBatchBytes,
        long lowSpaceBytes,
        @Nullable Bytes metadata,
        StorageObserver observer,
        Clock clock) {
    private static final int SMALLEST = 1024;

    /**
     * The default options: group 0, segments of 64,000,000 bytes, batches of 16 MiB, a low-space threshold of 128 MiB,
     * no metadata and no observer.
     */
    public static final WalOptions DEFAULTS =
            new WalOptions(0, 64_000_000, 16 << 20, 128L << 20, null, StorageObserver.NONE, () -> 0);

    /**
     * Creates the options.
     *
     * @throws IllegalArgumentException if a size is out of range
     */
    public WalOptions {
        if (segmentBytes < SMALLEST) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes + " must be at least " + SMALLEST);
        }
        if (maxBatchBytes < SMALLEST) {
            throw new IllegalArgumentException("maxBatchBytes " + maxBatchBytes + " must be at least " + SMALLEST);
        }
        if (lowSpaceBytes < 0) {
            throw new IllegalArgumentException("lowSpaceBytes " + lowSpaceBytes + " must not be negative");
        }
        if (metadata != null && metadata.length() > SMALLEST / 2) {
            throw new IllegalArgumentException(
                    "metadata of " + metadata.length() + " bytes must be at most " + SMALLEST / 2);
        }
    }

    /** Returns a copy of these options with the given group ID. */
    public WalOptions withGroup(long value) {
        return new WalOptions(value, segmentBytes, maxBatchBytes, lowSpaceBytes, metadata, observer, clock);
    }

    /** Returns a copy of these options with the given segment size in bytes. */
    public WalOptions withSegmentBytes(long value) {
        return new WalOptions(group, value, maxBatchBytes, lowSpaceBytes, metadata, observer, clock);
    }

    /** Returns a copy of these options with the given maximum number of bytes between two syncs. */
    public WalOptions withMaxBatchBytes(int value) {
        return new WalOptions(group, segmentBytes, value, lowSpaceBytes, metadata, observer, clock);
    }

    /** Returns a copy of these options with the given threshold for low disk space, in bytes. */
    public WalOptions withLowSpaceBytes(long value) {
        return new WalOptions(group, segmentBytes, maxBatchBytes, value, metadata, observer, clock);
    }

    /** Returns a copy of these options with the given segment header metadata. */
    public WalOptions withMetadata(@Nullable Bytes value) {
        return new WalOptions(group, segmentBytes, maxBatchBytes, lowSpaceBytes, value, observer, clock);
    }

    /**
     * Returns a copy of these options with an observer of the log's operations, and the clock that measures their
     * durations.
     */
    public WalOptions withObserver(StorageObserver value, Clock time) {
        return new WalOptions(group, segmentBytes, maxBatchBytes, lowSpaceBytes, metadata, value, time);
    }
}
