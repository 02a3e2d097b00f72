package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.function.Function;

/** A built-in codec that is made of an encoding and a decoding function, like those from {@link Codec#of}. */
public final class FunctionBasedCodec<T> implements Codec.Plain<T> {
    private final Codec<T> codec;

    public FunctionBasedCodec(Function<? super T, byte[]> encode, Function<byte[], ? extends T> decode) {
        codec = Codec.of(encode, decode);
    }

    @Override
    public byte[] encode(T value) {
        return codec.encode(value);
    }

    @Override
    public T decode(byte[] bytes) {
        return codec.decode(bytes);
    }
}
