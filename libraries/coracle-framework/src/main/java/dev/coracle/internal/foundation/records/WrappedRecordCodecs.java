package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Gives access to a {@link RecordCodec} that may be wrapped in {@link Codec#nullable} or {@link Codec#list}. */
public final class WrappedRecordCodecs {
    private WrappedRecordCodecs() {}

    public static Optional<Class<?>> recordClassOf(Codec<?> codec) {
        if (codec instanceof NullableCodec<?> nullable) {
            return recordClassOf(nullable.values());
        }
        if (codec instanceof ListCodec<?> list) {
            return recordClassOf(list.element());
        }
        return codec instanceof RecordCodec<?> records ? Optional.of(records.type()) : Optional.empty();
    }

    public static byte[] mapRecords(Codec<?> codec, byte[] value, UnaryOperator<byte[]> conversion) {
        if (codec instanceof NullableCodec<?> nullable) {
            NullableCodec<byte[]> wrapper = new NullableCodec<>(mapping(nullable.values(), conversion));
            return wrapper.encode(wrapper.decode(value));
        }
        if (codec instanceof ListCodec<?> list) {
            ListCodec<byte[]> wrapper = new ListCodec<>(mapping(list.element(), conversion));
            return wrapper.encode(wrapper.decode(value));
        }
        return conversion.apply(value);
    }

    private static Codec<byte[]> mapping(Codec<?> inner, UnaryOperator<byte[]> conversion) {
        return Codec.of(bytes -> bytes, bytes -> mapRecords(inner, bytes, conversion));
    }
}
