package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.Objects;

/**
 * The implementation of {@link Codec#records}, for records and sealed interfaces of records.
 *
 * <p>The encoding omits everything that the Java types imply. Numbers are either 64 bits, big-endian, or LEB128
 * varints. A <em>size</em> is stored plus one as a varint, which leaves 0 for {@code null}. An <em>integer</em> is a
 * zigzag varint: 0, -1, 1, -2 become 0, 1, 2, 3.
 *
 * <table>
 *   <caption>The bytes of each type</caption>
 *   <tr><th>type</th><th>bytes</th></tr>
 *   <tr><td>{@code byte}, {@code short}, {@code int}, {@code long}, {@code char}</td><td>an integer</td></tr>
 *   <tr><td>{@code boolean}</td><td>the integer 0 or 1</td></tr>
 *   <tr><td>{@code float}, {@code double}</td><td>64 bits, as a {@code double}</td></tr>
 *   <tr><td>a box</td><td>size 0, and the primitive value</td></tr>
 *   <tr><td>{@code String}</td><td>size, and UTF-8</td></tr>
 *   <tr><td>{@code byte[]}</td><td>size, and the bytes</td></tr>
 *   <tr><td>{@code BigInteger}</td><td>size, and its big-endian two's complement</td></tr>
 *   <tr><td>{@code BigDecimal}</td><td>the unscaled {@code BigInteger}, and the scale as an integer</td></tr>
 *   <tr><td>{@code Instant}, {@code Duration}</td><td>size 0, and the integers of seconds and nanoseconds</td></tr>
 *   <tr><td>{@code LocalDate}</td><td>size 0, and the integer of days since 1970-01-01</td></tr>
 *   <tr><td>{@code LocalTime}</td><td>size 0, and the integer of nanoseconds since midnight</td></tr>
 *   <tr><td>{@code ZoneOffset}</td><td>size 0, and the integer of seconds</td></tr>
 *   <tr><td>{@code LocalDateTime}, {@code OffsetTime}, {@code OffsetDateTime}, {@code ZonedDateTime}</td>
 *       <td>size 0, and those that it has of the integers of date, time and offset, and the {@code ZoneId}</td></tr>
 *   <tr><td>{@code Year}, {@code YearMonth}, {@code MonthDay}, {@code Period}</td>
 *       <td>size 0, and those that it has of the integers of years, months and days</td></tr>
 *   <tr><td>{@code ZoneId}, {@code Currency}, {@code URI}</td><td>id, code or text as a {@code String}</td></tr>
 *   <tr><td>{@code UUID}</td><td>size 0, and two times 64 bits</td></tr>
 *   <tr><td>{@code List}, other arrays</td><td>size, and the elements</td></tr>
 *   <tr><td>any {@code Set}</td><td>size, and the elements sorted by their unsigned bytes</td></tr>
 *   <tr><td>any {@code Map}</td><td>as a set of entries, each a key and a value</td></tr>
 *   <tr><td>{@code Optional}</td><td>as a list of at most one element</td></tr>
 *   <tr><td>an enum</td><td>the name of the constant as a {@code String}</td></tr>
 *   <tr><td>a record</td><td>size, and that many components; the rest have their default values</td></tr>
 *   <tr><td>a sealed interface</td><td>the record's or enum's simple name as a {@code String},
 *       and the value</td></tr>
 * </table>
 *
 * <p>A leading 0 is reserved for a future format: the top-level value is never {@code null}.
 */
public final class RecordCodec<T> implements Codec.Plain<T>, Codec.LenientForResults<T> {
    private final Class<T> type;
    private final TypeEncoding values;

    public RecordCodec(Class<T> type) {
        if (!ResolvedJavaType.isComposite(type)) {
            throw new IllegalArgumentException(type.getTypeName() + ": it must be a record or a sealed interface");
        }
        this.type = type;
        this.values = new TypeEncodingResolver().of(ResolvedJavaType.of(type), type.getSimpleName());
    }

    Class<T> type() {
        return type;
    }

    @Override
    public byte[] encode(T value) {
        RecordCodecScope.onUse(type, null);
        BinaryValueWriter out = new BinaryValueWriter();
        values.write(Objects.requireNonNull(value, type.getSimpleName()), out);
        return out.toByteArray();
    }

    @Override
    public T decode(byte[] bytes) {
        RecordCodecScope.onUse(type, bytes);
        return read(bytes, false);
    }

    /** Returns whether some value has these bytes. No scope notices this. */
    boolean canDecode(byte[] bytes) {
        try {
            RecordCodecScope.run(RecordCodecScope.Listener.NONE, () -> read(bytes, false));
            return true;
        } catch (RuntimeException | LinkageError e) {
            return false;
        }
    }

    @Override
    public T decodeResult(byte[] bytes) {
        return read(bytes, true);
    }

    private T read(byte[] bytes, boolean lenient) {
        BinaryValueReader in = new BinaryValueReader(bytes);
        in.mayIgnoreRest = lenient;
        Object value;
        try {
            value = values.read(in);
            TypeEncodingResolver.require(in.atEnd(), "more bytes follow its end");
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    type.getSimpleName() + " of " + bytes.length + " bytes: " + e.getMessage(), e);
        }
        if (value == null) {
            throw new IllegalArgumentException(type.getSimpleName()
                    + ": its format is not known here: update this node if a later version wrote it");
        }
        return type.cast(value);
    }
}
