package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Codec#nullable}. */
public final class NullableCodec<T> implements Codec.LenientForResults<@Nullable T> {
    private final Codec<T> values;

    /** A wrapper of the value codec that reports every decoding failure as an {@link IllegalArgumentException}. */
    private final Codec<T> guarded;

    private final Codec<T> lenient;

    public NullableCodec(Codec<T> values) {
        this.values = values;
        this.guarded = Codec.of(values::encode, values::decode);
        this.lenient = Codec.of(values::encode, bytes -> LenientResultDecoder.decode(values, bytes));
    }

    /** Returns the codec for non-null values. */
    public Codec<T> values() {
        return values;
    }

    @Override
    public byte[] encode(@Nullable T value) {
        if (value == null) {
            return new byte[0];
        }
        byte[] bytes = values.encode(value);
        byte[] marked = new byte[1 + bytes.length];
        marked[0] = 1;
        System.arraycopy(bytes, 0, marked, 1, bytes.length);
        return marked;
    }

    @Override
    // Suppresses a false warning: the null checker does not see that this codec's values may be null.
    @SuppressWarnings("NullAway")
    public @Nullable T decode(byte[] bytes) {
        return read(bytes, guarded);
    }

    @Override
    // Suppresses a false warning: the null checker does not see that this codec's values may be null.
    @SuppressWarnings("NullAway")
    public @Nullable T decodeResult(byte[] bytes) {
        return read(bytes, lenient);
    }

    private @Nullable T read(byte[] bytes, Codec<T> decoder) {
        if (bytes.length == 0) {
            return null;
        }
        if (bytes[0] != 1) {
            throw new IllegalArgumentException("nullable: its first byte " + bytes[0] + " must be 1");
        }
        return decoder.decode(Arrays.copyOfRange(bytes, 1, bytes.length));
    }
}
