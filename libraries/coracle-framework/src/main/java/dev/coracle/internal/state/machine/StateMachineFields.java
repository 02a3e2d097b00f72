package dev.coracle.internal.state.machine;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Inspects the fields in which a state machine may hold its state. Transient fields hold none. */
final class StateMachineFields {
    private static final int MAX_DEPTH = 3;

    private StateMachineFields() {}

    static boolean existIn(Class<?> type) {
        return fieldsOf(type).anyMatch(field -> !isConstant(field));
    }

    /**
     * Returns the simple values and the sizes of the collections in a state machine, and in the objects of its package
     * that it refers to. Different results prove a change, but equal results prove nothing.
     */
    static List<Object> summarize(Object machine) {
        List<Object> summary = new ArrayList<>();
        addFields(machine, machine.getClass().getPackageName(), MAX_DEPTH, summary);
        return summary;
    }

    private static void addFields(Object owner, String ownPackage, int depth, List<Object> summary) {
        for (Field field : fieldsOf(owner.getClass()).toList()) {
            try {
                if (!Modifier.isStatic(field.getModifiers()) && !field.isSynthetic() && field.trySetAccessible()) {
                    addValue(field.get(owner), ownPackage, depth, summary);
                }
            } catch (IllegalAccessException | RuntimeException e) {
                // A field that cannot be read proves nothing.
            }
        }
    }

    private static void addValue(@Nullable Object value, String ownPackage, int depth, List<Object> summary) {
        if (value instanceof Collection<?> elements) {
            summary.add(elements.size());
        } else if (value instanceof Map<?, ?> entries) {
            summary.add(entries.size());
        } else if (value instanceof Number number) {
            summary.add(List.of(number.longValue(), number.doubleValue()));
        } else if (value instanceof CharSequence text) {
            summary.add(text.toString());
        } else if (value instanceof Boolean || value instanceof Enum) {
            summary.add(value);
        } else if (value != null
                && depth > 1
                && value.getClass().getPackageName().equals(ownPackage)) {
            addFields(value, ownPackage, depth - 1, summary);
        }
    }

    private static Stream<Field> fieldsOf(Class<?> type) {
        return Stream.<Class<?>>iterate(type, each -> each != null, Class::getSuperclass)
                .flatMap(each -> Arrays.stream(each.getDeclaredFields()))
                .filter(field -> !Modifier.isTransient(field.getModifiers()));
    }

    private static boolean isConstant(Field field) {
        int modifiers = field.getModifiers();
        return (field.isSynthetic() && Modifier.isStatic(modifiers))
                || (Modifier.isFinal(modifiers) && (field.getType().isPrimitive() || field.getType() == String.class));
    }
}
