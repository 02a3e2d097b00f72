package dev.coracle.jackson;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Detects values whose hash code depends on an object's identity, and so differs between processes. */
final class IdentityHashDetector {
    private static final ClassValue<Predicate<Object>> BY_CLASS = new ClassValue<>() {
        @Override
        protected Predicate<Object> computeValue(Class<?> type) {
            Method hashCode;
            try {
                hashCode = type.getMethod("hashCode");
            } catch (NoSuchMethodException e) {
                throw new AssertionError(e);
            }
            if (hashCode.getDeclaringClass() == Object.class || hashCode.getDeclaringClass() == Enum.class) {
                return value -> true;
            }
            // The method that the compiler generates for a record is final, and combines all fields.
            if (!type.isRecord() || !Modifier.isFinal(hashCode.getModifiers())) {
                return value -> false;
            }
            List<Field> fields = Stream.of(type.getDeclaredFields())
                    .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
                    .toList();
            return value -> fields.stream().anyMatch(field -> affects(read(field, value)));
        }
    };

    private IdentityHashDetector() {}

    /** Returns true if an identity affects the value's hash code. A handwritten {@code hashCode} counts as stable. */
    static boolean affects(@Nullable Object value) {
        if (value instanceof List<?> list) {
            return list.stream().anyMatch(IdentityHashDetector::affects);
        } else if (value instanceof Set<?> set) {
            return set.stream().anyMatch(IdentityHashDetector::affects);
        } else if (value instanceof Map<?, ?> map) {
            return affects(map.keySet()) || map.values().stream().anyMatch(IdentityHashDetector::affects);
        } else if (value instanceof Optional<?> optional) {
            return affects(optional.orElse(null));
        }
        return value != null && BY_CLASS.get(value.getClass()).test(value);
    }

    private static @Nullable Object read(Field field, Object record) {
        try {
            return field.get(record);
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }
}
