package dev.coracle.internal.foundation.bytes;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives a {@link WireFormat} from a record's components. These may be {@code long}, {@code int}, {@code boolean},
 * {@code String}, {@code byte[]}, {@code Duration} (in milliseconds), enums (by ordinal), records, and lists and maps of
 * these. The last components may be boxed, which makes them optional: null stands for a field that is absent.
 *
 * <p>The format uses reflection, so it is not for the path of commands and queries.
 */
final class RecordFormat<T> {
    private static final Set<Class<?>> OPTIONAL = Set.of(Long.class, Integer.class, Boolean.class);

    private record Field(Method accessor, WireFormat<Object> format, boolean optional) {}

    private final List<Field> fields = new ArrayList<>();
    private final Constructor<T> constructor;

    @SuppressWarnings("unchecked") // Each field's format is made for the field's type.
    private RecordFormat(Class<T> type) throws NoSuchMethodException {
        RecordComponent[] components = type.getRecordComponents();
        for (RecordComponent each : components) {
            Method accessor = each.getAccessor();
            accessor.setAccessible(true);
            WireFormat<?> format = formatOf(each.getName(), each.getGenericType());
            fields.add(new Field(accessor, (WireFormat<Object>) format, OPTIONAL.contains(each.getType())));
        }
        constructor = type.getDeclaredConstructor(
                Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
        constructor.setAccessible(true);
    }

    static <T> WireFormat<T> of(Class<T> type) {
        try {
            RecordFormat<T> format = new RecordFormat<>(type);
            return new WireFormat<>(format::write, format::read);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    private static WireFormat<?> formatOf(String field, Type type) {
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            WireFormat<?> first = formatOf(field, arguments[0]);
            return arguments.length == 1
                    ? WireFormat.listOf(field, first)
                    : WireFormat.mapOf(field, first, formatOf(field, arguments[1]));
        }
        Class<?> plain = (Class<?>) type;
        return switch (plain.getSimpleName()) {
            case "long", "Long" -> WireFormat.int64(field);
            case "int", "Integer" -> WireFormat.int32(field);
            case "boolean", "Boolean" -> WireFormat.bool(field);
            case "String" -> WireFormat.text(field);
            case "byte[]" -> new WireFormat<byte[]>((bytes, out) -> out.bytes(bytes), in -> in.bytes(field));
            case "Duration" ->
                new WireFormat<Duration>(
                        (time, out) -> out.int64(time.toMillis()), in -> Duration.ofMillis(in.int64(field)));
            default -> plain.isEnum() ? oneOf(field, List.of(plain.getEnumConstants())) : of(plain);
        };
    }

    private static <E> WireFormat<E> oneOf(String field, List<E> values) {
        return new WireFormat<>((value, out) -> out.int8(values.indexOf(value)), in -> in.oneOf(field, values));
    }

    private void write(T value, ByteWriter out) {
        try {
            for (Field field : fields) {
                Object component = field.accessor.invoke(value);
                if (component == null && field.optional) {
                    return;
                }
                field.format.write(component, out);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private T read(ByteReader in) throws MalformedException {
        @Nullable Object[] components = new Object[fields.size()];
        for (int i = 0; i < components.length; i++) {
            Field field = fields.get(i);
            components[i] = field.optional && !in.hasMore() ? null : field.format.read(in);
        }
        try {
            return constructor.newInstance(components);
        } catch (InvocationTargetException e) {
            throw new MalformedException(
                    constructor.getDeclaringClass().getSimpleName(),
                    String.valueOf(e.getTargetException().getMessage()));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
