package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The encodings of the JDK's types that are not containers. */
final class JdkTypeEncodings {
    private static final Map<Class<?>, TypeEncoding> TYPES = new HashMap<>();

    static {
        number(byte.class, Byte.class, (byte) 0, (out, value) -> out.number(value), in ->
                (byte) in.number(Byte.MIN_VALUE, Byte.MAX_VALUE));
        number(short.class, Short.class, (short) 0, (out, value) -> out.number(value), in ->
                (short) in.number(Short.MIN_VALUE, Short.MAX_VALUE));
        number(int.class, Integer.class, 0, (out, value) -> out.number(value), JdkTypeEncodings::readInt);
        number(long.class, Long.class, 0L, BinaryValueWriter::number, in -> in.number(Long.MIN_VALUE, Long.MAX_VALUE));
        number(char.class, Character.class, '\0', (out, value) -> out.number(value), in ->
                (char) in.number(Character.MIN_VALUE, Character.MAX_VALUE));
        number(
                boolean.class,
                Boolean.class,
                false,
                (out, value) -> out.number(value ? 1 : 0),
                in -> in.number(0, 1) == 1);
        // All NaNs are equal, so they share one encoding.
        number(float.class, Float.class, 0f, (out, value) -> out.int64(Double.doubleToLongBits(value)), in -> {
            double value = Double.longBitsToDouble(in.int64());
            if (Double.compare((float) value, value) != 0) {
                throw new IllegalArgumentException(value + " does not fit a float");
            }
            return (float) value;
        });
        number(
                double.class,
                Double.class,
                0d,
                (out, value) -> out.int64(Double.doubleToLongBits(value)),
                in -> Double.longBitsToDouble(in.int64()));

        TYPES.put(String.class, new TypeEncoding.Sized<>(BinaryValueWriter::text, (size, in) -> in.text(size)));
        TYPES.put(byte[].class, new TypeEncoding.Sized<>(BinaryValueWriter::bytes, (size, in) -> in.raw(size)));
        TYPES.put(
                BigInteger.class,
                new TypeEncoding.Sized<BigInteger>(
                        (out, value) -> out.bytes(value.toByteArray()), (size, in) -> new BigInteger(in.raw(size))));
        TYPES.put(
                BigDecimal.class,
                new TypeEncoding.Sized<BigDecimal>(
                        (out, value) -> {
                            out.bytes(value.unscaledValue().toByteArray());
                            out.number(value.scale());
                        },
                        (size, in) -> new BigDecimal(new BigInteger(in.raw(size)), readInt(in))));
        fixed(
                Instant.class,
                (out, value) -> {
                    out.number(value.getEpochSecond());
                    out.number(value.getNano());
                },
                in -> Instant.ofEpochSecond(in.number(Long.MIN_VALUE, Long.MAX_VALUE), nanos(in)));
        fixed(
                Duration.class,
                (out, value) -> {
                    out.number(value.getSeconds());
                    out.number(value.getNano());
                },
                in -> Duration.ofSeconds(in.number(Long.MIN_VALUE, Long.MAX_VALUE), nanos(in)));
        fixed(
                LocalDate.class,
                (out, value) -> out.number(value.toEpochDay()),
                in -> LocalDate.ofEpochDay(in.number(Long.MIN_VALUE, Long.MAX_VALUE)));
        fixed(
                UUID.class,
                (out, value) -> {
                    out.int64(value.getMostSignificantBits());
                    out.int64(value.getLeastSignificantBits());
                },
                in -> new UUID(in.int64(), in.int64()));
        fixed(LocalTime.class, JdkTypeEncodings::writeTime, JdkTypeEncodings::readTime);
        fixed(LocalDateTime.class, JdkTypeEncodings::writeDateTime, JdkTypeEncodings::readDateTime);
        fixed(ZoneOffset.class, JdkTypeEncodings::writeOffset, JdkTypeEncodings::readOffset);
        fixed(
                OffsetTime.class,
                (out, value) -> {
                    writeTime(out, value.toLocalTime());
                    writeOffset(out, value.getOffset());
                },
                in -> OffsetTime.of(readTime(in), readOffset(in)));
        fixed(
                OffsetDateTime.class,
                (out, value) -> {
                    writeDateTime(out, value.toLocalDateTime());
                    writeOffset(out, value.getOffset());
                },
                in -> OffsetDateTime.of(readDateTime(in), readOffset(in)));
        // Store the offset as well as the zone, so that the instant stays the same if the zone's rules change after the
        // value is written.
        fixed(
                ZonedDateTime.class,
                (out, value) -> {
                    writeDateTime(out, value.toLocalDateTime());
                    writeOffset(out, value.getOffset());
                    out.text(value.getZone().getId());
                },
                in -> ZonedDateTime.ofInstant(
                        readDateTime(in), readOffset(in), ZoneId.of(Codec.utf8().decode(in.bytes()))));
        fixed(Year.class, (out, value) -> out.number(value.getValue()), in -> Year.of(readInt(in)));
        fixed(
                YearMonth.class,
                (out, value) -> writeInts(out, value.getYear(), value.getMonthValue()),
                in -> YearMonth.of(readInt(in), readInt(in)));
        fixed(
                MonthDay.class,
                (out, value) -> writeInts(out, value.getMonthValue(), value.getDayOfMonth()),
                in -> MonthDay.of(readInt(in), readInt(in)));
        fixed(
                Period.class,
                (out, value) -> writeInts(out, value.getYears(), value.getMonths(), value.getDays()),
                in -> Period.of(readInt(in), readInt(in), readInt(in)));
        text(ZoneId.class, ZoneId::getId, ZoneId::of);
        text(Currency.class, Currency::getCurrencyCode, Currency::getInstance);
        // Parse the URI again when encoding, so that a URI that no member can decode never enters the log.
        text(URI.class, value -> URI.create(value.toString()).toString(), URI::create);
    }

    private JdkTypeEncodings() {}

    /** Returns the encoding of a JDK type, or null if the type is not supported here. */
    static @Nullable TypeEncoding of(Class<?> type) {
        return TYPES.get(type);
    }

    /** Returns the encoding of a JDK type, given its simple name as stored in a {@link CodecSchema}. */
    static TypeEncoding named(String name) {
        for (Map.Entry<Class<?>, TypeEncoding> type : TYPES.entrySet()) {
            if (type.getKey().getSimpleName().equals(name)) {
                return type.getValue();
            }
        }
        throw new IllegalArgumentException("the type " + name + " is not known here: update this node");
    }

    private static <T> void fixed(
            Class<T> type, BiConsumer<BinaryValueWriter, T> writer, Function<BinaryValueReader, T> reader) {
        TYPES.put(type, TypeEncoding.Sized.fixed(writer, reader));
    }

    private static <T> void text(Class<T> type, Function<T, String> printer, Function<String, T> parser) {
        TYPES.put(
                type,
                new TypeEncoding.Sized<T>(
                        (out, value) -> out.text(printer.apply(value)), (size, in) -> parser.apply(in.text(size))));
    }

    private static <T> void number(
            Class<T> primitive,
            Class<T> box,
            T initial,
            BiConsumer<BinaryValueWriter, T> writer,
            Function<BinaryValueReader, T> reader) {
        TYPES.put(primitive, new TypeEncoding.Primitive<>(initial, writer, reader));
        TYPES.put(box, TypeEncoding.Sized.fixed(writer, reader));
    }

    private static long nanos(BinaryValueReader in) {
        return in.number(0, 999_999_999);
    }

    private static void writeInts(BinaryValueWriter out, int... values) {
        for (int value : values) {
            out.number(value);
        }
    }

    private static int readInt(BinaryValueReader in) {
        return (int) in.number(Integer.MIN_VALUE, Integer.MAX_VALUE);
    }

    private static void writeTime(BinaryValueWriter out, LocalTime time) {
        out.number(time.toNanoOfDay());
    }

    private static LocalTime readTime(BinaryValueReader in) {
        return LocalTime.ofNanoOfDay(in.number(0, Long.MAX_VALUE));
    }

    private static void writeDateTime(BinaryValueWriter out, LocalDateTime time) {
        out.number(time.toLocalDate().toEpochDay());
        writeTime(out, time.toLocalTime());
    }

    private static LocalDateTime readDateTime(BinaryValueReader in) {
        return LocalDate.ofEpochDay(in.number(Long.MIN_VALUE, Long.MAX_VALUE)).atTime(readTime(in));
    }

    private static void writeOffset(BinaryValueWriter out, ZoneOffset offset) {
        out.number(offset.getTotalSeconds());
    }

    private static ZoneOffset readOffset(BinaryValueReader in) {
        return ZoneOffset.ofTotalSeconds(readInt(in));
    }
}
