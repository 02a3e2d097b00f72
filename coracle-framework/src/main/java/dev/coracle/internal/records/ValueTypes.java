package dev.coracle.internal.records;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Resolves Java types to their encodings, once per class. */
final class ValueTypes {
    private static final String ALLOWED = "a primitive type or its box, String, byte[], BigDecimal, BigInteger,"
            + " Instant, Duration, LocalDate, UUID, an enum, a record, a sealed interface that permits records and"
            + " enums, or a List, Set, Map or Optional of these";

    private static final Map<Class<?>, ValueType> JDK_TYPES = new HashMap<>();

    static {
        number(byte.class, Byte.class, (byte) 0, (out, value) -> out.number(value), in ->
                (byte) in.number(Byte.MIN_VALUE, Byte.MAX_VALUE));
        number(short.class, Short.class, (short) 0, (out, value) -> out.number(value), in ->
                (short) in.number(Short.MIN_VALUE, Short.MAX_VALUE));
        number(int.class, Integer.class, 0, (out, value) -> out.number(value), in ->
                (int) in.number(Integer.MIN_VALUE, Integer.MAX_VALUE));
        number(long.class, Long.class, 0L, ValueWriter::number, in -> in.number(Long.MIN_VALUE, Long.MAX_VALUE));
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
            require(Double.compare((float) value, value) == 0, value + " does not fit a float");
            return (float) value;
        });
        number(
                double.class,
                Double.class,
                0d,
                (out, value) -> out.int64(Double.doubleToLongBits(value)),
                in -> Double.longBitsToDouble(in.int64()));

        JDK_TYPES.put(String.class, new ValueType.Sized<>(ValueWriter::text, (size, in) -> in.text(size)));
        JDK_TYPES.put(byte[].class, new ValueType.Sized<>(ValueWriter::bytes, (size, in) -> in.raw(size)));
        JDK_TYPES.put(
                BigInteger.class,
                new ValueType.Sized<BigInteger>(
                        (out, value) -> out.bytes(value.toByteArray()), (size, in) -> new BigInteger(in.raw(size))));
        JDK_TYPES.put(
                BigDecimal.class,
                new ValueType.Sized<BigDecimal>(
                        (out, value) -> {
                            out.bytes(value.unscaledValue().toByteArray());
                            out.number(value.scale());
                        },
                        (size, in) -> new BigDecimal(
                                new BigInteger(in.raw(size)), (int) in.number(Integer.MIN_VALUE, Integer.MAX_VALUE))));
        JDK_TYPES.put(
                Instant.class,
                ValueType.Sized.<Instant>fixed(
                        (out, value) -> {
                            out.number(value.getEpochSecond());
                            out.number(value.getNano());
                        },
                        in -> Instant.ofEpochSecond(in.number(Long.MIN_VALUE, Long.MAX_VALUE), nanos(in))));
        JDK_TYPES.put(
                Duration.class,
                ValueType.Sized.<Duration>fixed(
                        (out, value) -> {
                            out.number(value.getSeconds());
                            out.number(value.getNano());
                        },
                        in -> Duration.ofSeconds(in.number(Long.MIN_VALUE, Long.MAX_VALUE), nanos(in))));
        JDK_TYPES.put(
                LocalDate.class,
                ValueType.Sized.<LocalDate>fixed(
                        (out, value) -> out.number(value.toEpochDay()),
                        in -> LocalDate.ofEpochDay(in.number(Long.MIN_VALUE, Long.MAX_VALUE))));
        JDK_TYPES.put(
                UUID.class,
                ValueType.Sized.<UUID>fixed(
                        (out, value) -> {
                            out.int64(value.getMostSignificantBits());
                            out.int64(value.getLeastSignificantBits());
                        },
                        in -> new UUID(in.int64(), in.int64())));
    }

    /** Records, sealed interfaces and enums. Each is added before its parts, so that recursive types resolve. */
    private final Map<Class<?>, ValueType> resolved = new HashMap<>();

    private static <T> void number(
            Class<T> primitive,
            Class<T> box,
            T initial,
            BiConsumer<ValueWriter, T> writer,
            Function<ValueReader, T> reader) {
        JDK_TYPES.put(primitive, new ValueType.Primitive<>(initial, writer, reader));
        JDK_TYPES.put(box, ValueType.Sized.fixed(writer, reader));
    }

    private static long nanos(ValueReader in) {
        return in.number(0, 999_999_999);
    }

    /**
     * Resolves the type of a component, element or top-level value.
     *
     * @param where its name in error messages
     * @throws IllegalArgumentException if the type is not supported
     */
    ValueType of(Type type, String where) {
        if (type instanceof Class<?> known) {
            return of(known, where);
        }
        if (type instanceof WildcardType wildcard) {
            return of(wildcard.getUpperBounds()[0], where);
        }
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            if (generic.getRawType() == List.class) {
                return list(of(arguments[0], where));
            }
            if (generic.getRawType() == Set.class) {
                return set(of(arguments[0], where));
            }
            if (generic.getRawType() == Map.class) {
                return map(of(arguments[0], where), of(arguments[1], where));
            }
            if (generic.getRawType() == Optional.class) {
                return optional(of(arguments[0], where));
            }
            return of(generic.getRawType(), where);
        }
        throw unsupported(type, where);
    }

    private ValueType of(Class<?> type, String where) {
        ValueType known = JDK_TYPES.getOrDefault(type, resolved.get(type));
        if (known != null) {
            return known;
        }
        if (type.isEnum()) {
            ValueType constants = new EnumType(type);
            resolved.put(type, constants);
            return constants;
        }
        if (type.isRecord()) {
            RecordType components = new RecordType(type);
            resolved.put(type, components);
            components.resolve(this);
            return components;
        }
        if (type.isInterface() && type.isSealed()) {
            SealedType permitted = new SealedType(type);
            resolved.put(type, permitted);
            permitted.resolve(this);
            return permitted;
        }
        throw unsupported(type, where);
    }

    private static IllegalArgumentException unsupported(Type type, String where) {
        return new IllegalArgumentException(where + ": " + type.getTypeName() + " cannot be encoded; use " + ALLOWED);
    }

    static void require(boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException(rule);
        }
    }

    private static ValueType list(ValueType element) {
        return new ContainerType<List<?>>(
                List::toArray, (each, out) -> element.write(each, out), element::read, elements -> elements, false);
    }

    private static ValueType set(ValueType element) {
        return new ContainerType<Set<?>>(
                Set::toArray, (each, out) -> element.write(each, out), element::read, LinkedHashSet::new, true);
    }

    private static ValueType optional(ValueType element) {
        return new ContainerType<Optional<?>>(
                value -> value.stream().toArray(),
                (each, out) -> element.write(each, out),
                element::read,
                elements -> {
                    require(elements.size() <= 1, "an Optional cannot hold " + elements.size() + " values");
                    return Optional.ofNullable(elements.isEmpty() ? null : elements.get(0));
                },
                false);
    }

    private static ValueType map(ValueType key, ValueType value) {
        return new ContainerType<Map<?, ?>>(
                map -> map.entrySet().toArray(),
                (each, out) -> {
                    Map.Entry<?, ?> entry = (Map.Entry<?, ?>) each;
                    key.write(entry.getKey(), out);
                    value.write(entry.getValue(), out);
                },
                in -> new SimpleImmutableEntry<>(key.read(in), value.read(in)),
                entries -> {
                    Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
                    for (Object each : entries) {
                        Map.Entry<?, ?> entry = (Map.Entry<?, ?>) each;
                        map.put(entry.getKey(), entry.getValue());
                    }
                    return map;
                },
                true);
    }
}
