package dev.coracle.testkit.internal.base;

import dev.coracle.Codec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a workload's command or result with a number that uniquely identifies the client's request. The simulation uses
 * the number to follow the request through the cluster.
 *
 * @param value the command or result; null if the request is a query or a no-op command, or if the result is null
 */
public record RequestIdEnvelope<T extends @Nullable Object>(
        int number, @Nullable T value) {
    /**
     * The length of the header that precedes the encoded value. The header holds {@code number}, and one byte that
     * tells whether {@code value} is null.
     */
    public static final int HEAD_BYTES = Integer.BYTES + 1;

    public static <T extends @Nullable Object> Codec<RequestIdEnvelope<T>> codec(Codec<T> values) {
        return new Codec<>() {
            @Override
            public byte[] encode(RequestIdEnvelope<T> numbered) {
                T value = numbered.value();
                byte[] bytes = value == null ? new byte[0] : values.encode(value);
                return ByteBuffer.allocate(HEAD_BYTES + bytes.length)
                        .putInt(numbered.number())
                        .put((byte) (value == null ? 0 : 1))
                        .put(bytes)
                        .array();
            }

            @Override
            public RequestIdEnvelope<T> decode(byte[] bytes) {
                ByteBuffer in = ByteBuffer.wrap(bytes);
                return new RequestIdEnvelope<>(
                        in.getInt(),
                        in.get() == 0 ? null : values.decode(Arrays.copyOfRange(bytes, HEAD_BYTES, bytes.length)));
            }
        };
    }
}
