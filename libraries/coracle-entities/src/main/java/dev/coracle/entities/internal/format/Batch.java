package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log entry that holds the results of several commands that the leader has run: their row changes, events and
 * messages.
 *
 * @param basis the log index of the last batch that had been applied when the commands ran. If another batch has been
 *     applied since then, the commands saw outdated rows, so this batch is rejected.
 */
public record Batch(
        long basis, ShardCountersAndCursors progress, List<Write> writes, List<Emit> events, List<Send> messages)
        implements ShardRequest {
    /** The maximum number of bytes that the results of one command may add to a batch. */
    public static final int MAX_COMMAND_BYTES = 1 << 20;

    /** The size in bytes at which the leader stops adding commands to a batch. */
    public static final int FULL_BYTES = 512 << 10;

    /**
     * The maximum size of a batch in bytes. It exceeds {@code FULL_BYTES} by enough for the results of one last command
     * of the maximum size, including the internal rows written for that command.
     */
    public static final int MAX_BYTES = 2 << 20;

    /** The approximate number of extra bytes that are stored with each event or message. */
    private static final int EFFECT_OVERHEAD_BYTES = 128;

    /** A change to one row. A null value deletes the row. */
    public record Write(byte[] key, byte @Nullable [] value) {}

    public record Emit(String topic, byte[] event) {
        public long bytes() {
            return (long) EFFECT_OVERHEAD_BYTES + topic.length() + event.length;
        }
    }

    /**
     * An outgoing message to another entity.
     *
     * @param shards the name of the recipient's shard set
     * @param type the recipient's entity type
     * @param key the recipient's entity key
     * @param letter the encoded {@link Letter}
     */
    public record Send(String shards, String type, String key, byte[] letter) {
        public static Send of(String shards, String type, Letter letter) {
            return new Send(shards, type, letter.to(), ShardRequest.CODEC.encode(letter));
        }

        public long bytes() {
            return 3L * key.length() + EFFECT_OVERHEAD_BYTES + shards.length() + type.length() + letter.length;
        }
    }
}
