package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.StoredWork;
import java.util.Objects;

/**
 * The row that holds an entity shard's metadata. Every log entry updates this row.
 *
 * @param basis the log index of the last applied {@code Batch} of command results. Rejected batches do not count
 * @param receivedIndex the log index of the last received message
 * @param receivedBytes the total size of all messages ever received
 * @param received the number of messages ever received
 */
public record ShardMetadata(
        long basis, long receivedIndex, long receivedBytes, ShardCountersAndCursors progress, long received) {
    public static final Codec<ShardMetadata> CODEC = Codec.records(ShardMetadata.class);
    public static final ShardMetadata NONE = new ShardMetadata(0, 0, 0, ShardCountersAndCursors.NONE, 0);

    /**
     * Returns the total size in bytes of the messages in the inbox. This size determines the backpressure on senders.
     *
     * <p>Messages that are blocked behind a failed message must not cause backpressure, so they are not counted. The
     * shard tracks the sizes of at most {@code ShardCountersAndCursors.LINE_PREFIX} blocked messages per entity. If
     * more are blocked, the result is an estimate based on the average message size.
     */
    public long inboxBytes() {
        long bytes = receivedBytes - progress.takenBytes();
        return progress.counts().inLines() <= ShardCountersAndCursors.LINE_PREFIX
                ? bytes
                : Math.min(bytes, (received - progress.counts().taken()) * (receivedBytes / Math.max(1, received)));
    }

    /** Returns true if a command has ever stored a state, a timer or a result in the shard. */
    public boolean hasStoredValues() {
        return progress.lastId() > 0;
    }

    public ShardFence fence() {
        return Objects.requireNonNullElse(progress.fence(), ShardFence.NONE);
    }

    public StoredWork storedWork() {
        ShardCountersAndCursors.Counts counts = progress.counts();
        return new StoredWork(
                counts.timers(),
                counts.timers() == 0
                        ? Long.MAX_VALUE
                        : Math.max(0, progress.timers().timeMillis()),
                counts.keys(),
                progress.parked(),
                received - counts.taken() + counts.inLines(),
                progress.tasks().values().stream()
                        .mapToLong(ShardCountersAndCursors.TaskCounts::queued)
                        .sum(),
                progress.tasks().values().stream()
                        .mapToLong(ShardCountersAndCursors.TaskCounts::retrying)
                        .sum());
    }
}
