package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log entry with the row changes, events and messages of several commands that the leader has run.
 *
 * @param basis the log index of the last batch that had been applied when the commands ran. This batch is rejected if
 *     another one has been applied since.
 */
public record Batch(long basis, Progress progress, List<Write> writes, List<Emit> events, List<Send> messages)
        implements Input {
    /** The maximum size that one command may add to a batch. */
    public static final int MAX_COMMAND_BYTES = 1 << 20;

    /** The size at which a batch is full, so that no further command is started. */
    public static final int FULL_BYTES = 512 << 10;

    /**
     * The maximum size of a batch in bytes. It allows for a full batch, plus one more command of the maximum size, plus
     * the internal rows written for that command.
     */
    public static final int MAX_BYTES = 2 << 20;

    /** The approximate overhead that the framework stores with each event or message. */
    private static final int EFFECT_OVERHEAD_BYTES = 128;

    /** A change to one row. A null value deletes the row. */
    public record Write(byte[] key, byte @Nullable [] value) {}

    public record Emit(String topic, byte[] event) {
        public long bytes() {
            return (long) EFFECT_OVERHEAD_BYTES + topic.length() + event.length;
        }
    }

    /** An outgoing message: an encoded {@link Letter}, with the shard set, type and key of its recipient. */
    public record Send(String shards, String type, String key, byte[] letter) {
        public static Send of(String shards, String type, Letter letter) {
            return new Send(shards, type, letter.to(), Input.CODEC.encode(letter));
        }

        public long bytes() {
            return 3L * key.length() + EFFECT_OVERHEAD_BYTES + shards.length() + type.length() + letter.length;
        }
    }
}
