package dev.coracle.internal.foundation.records;

import java.lang.reflect.Array;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Resolves Java types to their encodings, once per type. */
final class TypeEncodingResolver {
    private static final String ALLOWED =
            "a primitive type or its wrapper class, String, BigDecimal, BigInteger, UUID, URI, Currency,"
                    + " a value of java.time, an enum, a record, a sealed interface that permits records and"
                    + " enums, or an array, List, Set, SortedSet, Map, SortedMap or Optional of these. A generic"
                    + " record must be a component, with its type arguments";

    /**
     * The encodings of the records, sealed interfaces and enums resolved so far. Each is added before its parts, so
     * that recursive types resolve.
     */
    private final Map<ResolvedJavaType, TypeEncoding> resolved = new HashMap<>();

    /**
     * Returns the encoding of a component, element or top-level type.
     *
     * @param where the name of the component or element, for error messages
     * @throws IllegalArgumentException if the type is not supported
     */
    TypeEncoding of(ResolvedJavaType type, String where) {
        Class<?> raw = type.raw();
        TypeEncoding known = resolved.getOrDefault(type, JdkTypeEncodings.of(raw));
        if (known != null) {
            return known;
        }
        if (raw.isEnum()) {
            TypeEncoding constants = new EnumEncoding(raw);
            resolved.put(type, constants);
            return constants;
        }
        if (raw.isRecord()) {
            RecordEncoding components = new RecordEncoding(raw);
            resolved.put(type, components);
            components.resolve(type, this);
            return components;
        }
        if (ResolvedJavaType.isComposite(raw)) {
            SealedInterfaceEncoding permitted = new SealedInterfaceEncoding(raw);
            resolved.put(type, permitted);
            permitted.resolve(type, this);
            return permitted;
        }
        if (type.arguments().isEmpty()) {
            throw unsupported(type, where);
        }
        return container(type, where);
    }

    private TypeEncoding container(ResolvedJavaType type, String where) {
        Class<?> raw = type.raw();
        ResolvedJavaType first = type.arguments().get(0);
        if (raw.isArray()) {
            return array(first.raw(), of(first, where));
        }
        if (raw == List.class) {
            return list(of(first, where));
        }
        if (raw == Optional.class) {
            return optional(of(first, where));
        }
        if (raw == Set.class) {
            return set(of(first, where), LinkedHashSet::new);
        }
        if (raw == Map.class) {
            return map(of(first, where), of(type.arguments().get(1), where), LinkedHashMap::new);
        }
        if (raw == SortedSet.class || raw == NavigableSet.class || raw == TreeSet.class) {
            return new SortedCollectionEncoding(set(comparable(first, where), TreeSet::new));
        }
        if (raw == SortedMap.class || raw == NavigableMap.class || raw == TreeMap.class) {
            return new SortedCollectionEncoding(
                    map(comparable(first, where), of(type.arguments().get(1), where), TreeMap::new));
        }
        throw unsupported(type, where);
    }

    private TypeEncoding comparable(ResolvedJavaType key, String where) {
        TypeEncoding keys = of(key, where);
        require(
                Comparable.class.isAssignableFrom(key.raw()),
                where + ": " + key.name()
                        + " must be Comparable, since sorted collections are decoded in natural order");
        return keys;
    }

    private static IllegalArgumentException unsupported(ResolvedJavaType type, String where) {
        return new IllegalArgumentException(where + ": " + type.name() + " cannot be encoded; use " + ALLOWED);
    }

    static void require(boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException(rule);
        }
    }

    private static TypeEncoding list(TypeEncoding element) {
        return new ContainerEncoding<List<?>>(
                List::toArray, (each, out) -> element.write(each, out), element::read, elements -> elements, false);
    }

    private static TypeEncoding array(Class<?> elementClass, TypeEncoding element) {
        return new TypeEncoding.Sized<Object>(
                (out, array) -> {
                    int length = Array.getLength(array);
                    out.size(length);
                    for (int i = 0; i < length; i++) {
                        element.write(Array.get(array, i), out);
                    }
                },
                (size, in) -> {
                    // Read the elements before allocating the array, since the size comes from untrusted input.
                    List<@Nullable Object> all = new ArrayList<>();
                    for (int i = 0; i < size; i++) {
                        all.add(element.read(in));
                    }
                    Object array = Array.newInstance(elementClass, size);
                    for (int i = 0; i < size; i++) {
                        Array.set(array, i, all.get(i));
                    }
                    return array;
                });
    }

    private static TypeEncoding set(TypeEncoding element, Function<List<@Nullable Object>, Set<?>> collector) {
        return new ContainerEncoding<Set<?>>(
                Set::toArray, (each, out) -> element.write(each, out), element::read, collector, true);
    }

    private static TypeEncoding optional(TypeEncoding element) {
        return new ContainerEncoding<Optional<?>>(
                value -> value.stream().toArray(),
                (each, out) -> element.write(each, out),
                element::read,
                elements -> {
                    if (elements.size() > 1) {
                        throw new IllegalArgumentException("an Optional cannot hold " + elements.size() + " values");
                    }
                    return Optional.ofNullable(elements.isEmpty() ? null : elements.get(0));
                },
                false);
    }

    private static TypeEncoding map(
            TypeEncoding key, TypeEncoding value, Supplier<Map<@Nullable Object, @Nullable Object>> empty) {
        return new ContainerEncoding<Map<?, ?>>(
                map -> map.entrySet().toArray(),
                (each, out) -> {
                    Map.Entry<?, ?> entry = (Map.Entry<?, ?>) each;
                    key.write(entry.getKey(), out);
                    value.write(entry.getValue(), out);
                },
                in -> new SimpleImmutableEntry<>(key.read(in), value.read(in)),
                entries -> {
                    Map<@Nullable Object, @Nullable Object> map = empty.get();
                    for (Object each : entries) {
                        Map.Entry<?, ?> entry = (Map.Entry<?, ?>) each;
                        map.put(entry.getKey(), entry.getValue());
                    }
                    return map;
                },
                true);
    }
}
