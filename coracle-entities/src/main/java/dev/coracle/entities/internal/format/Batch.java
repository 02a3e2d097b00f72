package dev.coracle.entities.internal.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What some commands wrote.
 *
 * @param basis the index of the last batch that they have seen
 */
public record Batch(long basis, Progress progress, List<Write> writes, List<Emit> events, List<Send> messages)
        implements Input {
    /** The most that one command adds. */
    public static final int MAX_COMMAND_BYTES = 1 << 20;

    /** No further command begins once a batch has this size. */
    public static final int FULL_BYTES = 512 << 10;

    /** Has room for both, and for the rows in which the last step keeps its own work. */
    public static final int MAX_BYTES = 2 << 20;

    /** About what the framework keeps beside each effect. */
    private static final int EFFECT_OVERHEAD_BYTES = 128;

    /** A null value deletes the row. */
    public record Write(byte[] key, byte @Nullable [] value) {}

    public record Emit(String topic, byte[] event) {
        public long bytes() {
            return (long) EFFECT_OVERHEAD_BYTES + topic.length() + event.length;
        }
    }

    /** An encoded {@link Letter} for the entity with a key. */
    public record Send(String shards, String type, String key, byte[] letter) {
        public static Send of(String shards, String type, Letter letter) {
            return new Send(shards, type, letter.to(), Input.CODEC.encode(letter));
        }

        public long bytes() {
            return 3L * key.length() + EFFECT_OVERHEAD_BYTES + shards.length() + type.length() + letter.length;
        }
    }
}
