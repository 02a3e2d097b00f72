package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Codec#bytes}. */
public final class BytesCodec implements Codec.Plain<byte[]> {
    private static final Codec<byte[]> UNCOPIED = Codec.of(value -> value, bytes -> bytes);

    /**
     * Returns an equivalent codec that skips defensive copies, for a caller that copies the bytes itself. The returned
     * codec may return or retain the array that it is given.
     */
    @SuppressWarnings("unchecked") // The cast is safe, because T must be byte[] if the codec is a BytesCodec.
    public static <T extends @Nullable Object> Codec<T> uncopied(Codec<T> codec) {
        return codec instanceof BytesCodec ? (Codec<T>) UNCOPIED : codec;
    }

    @Override
    public byte[] encode(byte[] value) {
        return value.clone();
    }

    @Override
    public byte[] decode(byte[] bytes) {
        return bytes.clone();
    }
}
