package dev.coracle.entities.internal.conversion;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;

/** Converts numbers between primitive types, their boxes and {@code BigInteger}, without changing any number. */
final class NumberConversion {
    /** The lossless numeric conversions. Within each list, a type can hold every value of the types before it. */
    private static final List<List<String>> WIDENINGS = List.of(
            List.of("byte", "short", "int", "long", "BigInteger"),
            List.of("byte", "short", "int", "double"),
            List.of("float", "double"));

    private static final Map<String, String> PRIMITIVES = Map.of(
            "Boolean", "boolean",
            "Character", "char",
            "Byte", "byte",
            "Short", "short",
            "Integer", "int",
            "Long", "long",
            "Float", "float",
            "Double", "double");

    private NumberConversion() {}

    /** Returns true if {@code to} can hold every value of {@code from}, other than null. */
    static boolean widens(SchemaTypeNode from, SchemaTypeNode to) {
        String source = unboxed(from);
        String target = unboxed(to);
        return source.equals(target)
                || WIDENINGS.stream()
                        .anyMatch(order -> order.contains(source) && order.indexOf(source) < order.indexOf(target));
    }

    /** Converts a value to another type, or throws if that type cannot hold the value exactly. */
    static Object convert(Object value, SchemaTypeNode from, SchemaTypeNode to) {
        String target = unboxed(to);
        if (target.equals(unboxed(from))) {
            return value;
        }
        Number number = (Number) value;
        if (target.equals("double")) {
            return number.doubleValue();
        }
        if (target.equals("float") && Double.compare(number.floatValue(), number.doubleValue()) == 0) {
            return number.floatValue();
        }
        try {
            BigDecimal exact = new BigDecimal(number.toString());
            return switch (target) {
                case "byte" -> exact.byteValueExact();
                case "short" -> exact.shortValueExact();
                case "int" -> exact.intValueExact();
                case "long" -> exact.longValueExact();
                case "BigInteger" -> exact.toBigIntegerExact();
                default -> throw new ArithmeticException();
            };
        } catch (ArithmeticException | NumberFormatException e) {
            throw new IllegalArgumentException("the type " + to.name + " cannot hold " + number, e);
        }
    }

    private static String unboxed(SchemaTypeNode type) {
        return PRIMITIVES.getOrDefault(type.name, type.name);
    }
}
