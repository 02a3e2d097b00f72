package dev.coracle.testkit.internal.base;

import dev.coracle.Codec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A workload's command or result, together with the number of its request. The simulation uses the number to follow a
 * request through the cluster.
 *
 * @param value the command or result; null for a query, for a write that changes nothing, and for a null result
 */
public record Numbered<T extends @Nullable Object>(
        int number, @Nullable T value) {
    /** The length of the encoded header: the request's number, and a flag that says whether a value follows. */
    public static final int HEAD_BYTES = Integer.BYTES + 1;

    public static <T extends @Nullable Object> Codec<Numbered<T>> codec(Codec<T> values) {
        return new Codec<>() {
            @Override
            public byte[] encode(Numbered<T> numbered) {
                T value = numbered.value();
                byte[] bytes = value == null ? new byte[0] : values.encode(value);
                return ByteBuffer.allocate(HEAD_BYTES + bytes.length)
                        .putInt(numbered.number())
                        .put((byte) (value == null ? 0 : 1))
                        .put(bytes)
                        .array();
            }

            @Override
            public Numbered<T> decode(byte[] bytes) {
                ByteBuffer in = ByteBuffer.wrap(bytes);
                return new Numbered<>(
                        in.getInt(),
                        in.get() == 0 ? null : values.decode(Arrays.copyOfRange(bytes, HEAD_BYTES, bytes.length)));
            }
        };
    }
}
