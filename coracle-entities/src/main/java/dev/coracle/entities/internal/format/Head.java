package dev.coracle.entities.internal.format;

import dev.coracle.Codec;

/**
 * The row that each entry writes.
 *
 * @param basis the index of the last accepted batch
 * @param receivedIndex the index of the last message
 * @param receivedBytes the size of all messages that have ever arrived
 */
public record Head(long basis, long receivedIndex, long receivedBytes, Progress progress) {
    public static final Codec<Head> CODEC = Codec.records(Head.class);
    public static final Head NONE = new Head(0, 0, 0, Progress.NONE);

    public long inboxBytes() {
        return receivedBytes - progress.takenBytes();
    }
}
