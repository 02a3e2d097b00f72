package dev.coracle.internal.records;

import dev.coracle.Codec;
import java.util.function.Function;

/** Marks a built-in codec that does not expect the wrapping of {@link Codec#nullable}. */
public interface PlainCodec<T> extends Codec<T> {
    /** Like {@link Codec#of}. */
    static <T> PlainCodec<T> of(Function<? super T, byte[]> encode, Function<byte[], ? extends T> decode) {
        Codec<T> codec = Codec.of(encode, decode);
        return new PlainCodec<>() {
            @Override
            public byte[] encode(T value) {
                return codec.encode(value);
            }

            @Override
            public T decode(byte[] bytes) {
                return codec.decode(bytes);
            }
        };
    }
}
