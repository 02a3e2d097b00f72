package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import dev.coracle.effects.DecidingStateMachine.StoredWork;

/**
 * The row that each entry writes.
 *
 * @param basis the index of the last accepted batch
 * @param receivedIndex the index of the last message
 * @param receivedBytes the size of all messages that have ever arrived
 * @param received their number
 */
public record Head(long basis, long receivedIndex, long receivedBytes, Progress progress, long received) {
    public static final Codec<Head> CODEC = Codec.records(Head.class);
    public static final Head NONE = new Head(0, 0, 0, Progress.NONE, 0);

    /**
     * Returns the size of the inbox, which limits its senders. While {@code takenBytes} may omit the messages of a long
     * line, the size is estimated from the average message, so that those messages never cause backpressure.
     */
    public long inboxBytes() {
        long bytes = receivedBytes - progress.takenBytes();
        return progress.counts().inLines() <= Progress.LINE_PREFIX
                ? bytes
                : Math.min(bytes, (received - progress.counts().taken()) * (receivedBytes / received));
    }

    public StoredWork storedWork() {
        Progress.Counts counts = progress.counts();
        return new StoredWork(
                counts.timers(),
                counts.timers() == 0
                        ? Long.MAX_VALUE
                        : Math.max(0, progress.timers().timeMillis()),
                counts.keys(),
                progress.parked(),
                received - counts.taken() + counts.inLines());
    }
}
