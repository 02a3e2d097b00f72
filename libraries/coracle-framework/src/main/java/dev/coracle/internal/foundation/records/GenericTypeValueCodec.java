package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * A codec for {@code Void} or any reference type that {@link Codec#records} supports as a field, such as
 * {@code List<Booking>}. It accepts {@code null}.
 *
 * <p>A value is encoded exactly as it would be as a record component in a
 * {@link RecordCodec}.
 */
@SuppressWarnings("NullAway") // Suppresses a false warning: the null checker ignores the nullable type argument.
public final class GenericTypeValueCodec implements Codec.Shaped<@Nullable Object> {
    private static final TypeEncoding VOID = new TypeEncoding.Sized<Object>(
            (out, value) -> {
                throw new IllegalArgumentException("a Void must be null");
            },
            (size, in) -> {
                throw new IllegalArgumentException("a Void must be null");
            });

    final ResolvedJavaType type;
    private final TypeEncoding values;

    public GenericTypeValueCodec(Type generic) {
        type = ResolvedJavaType.of(Object.class).resolve(generic);
        TypeEncodingResolver.require(
                !type.raw().isPrimitive(), "type: " + type.name() + " must not be primitive; use its wrapper class");
        values = generic.equals(Void.class) ? VOID : new TypeEncodingResolver().of(type, "type");
    }

    @Override
    public byte[] encode(@Nullable Object value) {
        BinaryValueWriter out = new BinaryValueWriter();
        values.write(value, out);
        return out.toByteArray();
    }

    @Override
    public @Nullable Object decode(byte[] bytes) {
        return read(bytes, false);
    }

    @Override
    public @Nullable Object decodeResult(byte[] bytes) {
        return read(bytes, values instanceof RecordEncoding || values instanceof SealedInterfaceEncoding);
    }

    @Override
    public @Nullable Object decodeResult(byte[] bytes, byte[] writersShape) {
        return decodeResult(UnknownResultFieldStripper.trim(
                bytes, CodecSchema.decode(writersShape), LenientResultDecoder.shapeOf(this)));
    }

    @Override
    public byte[] shape() {
        return LenientResultDecoder.shapeOf(this).encode();
    }

    private @Nullable Object read(byte[] bytes, boolean lenient) {
        BinaryValueReader in = new BinaryValueReader(bytes);
        in.mayIgnoreRest = lenient;
        try {
            Object value = values.read(in);
            TypeEncodingResolver.require(in.atEnd(), "more bytes follow its end");
            return value;
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    type.raw().getSimpleName() + " of " + bytes.length + " bytes: " + e.getMessage(), e);
        }
    }
}
