package dev.coracle.internal.records;

import java.util.HashMap;
import java.util.Map;

/**
 * A sealed interface: the simple name of a value's type as a text, and the value. Sealed interfaces that it permits do not
 * show in the bytes, only their records and enums.
 */
final class SealedType extends ValueType.Reference {
    private record Permitted(String name, ValueType type) {}

    private final Class<?> type;
    private final Map<String, Permitted> byName = new HashMap<>();
    private final Map<Class<?>, Permitted> byClass = new HashMap<>();

    SealedType(Class<?> type) {
        this.type = type;
    }

    /** Finds the permitted types, which may contain this one. */
    void resolve(ValueTypes types) {
        permit(type, types);
    }

    private void permit(Class<?> parent, ValueTypes types) {
        for (Class<?> each : parent.getPermittedSubclasses()) {
            if (each.isInterface() && each.isSealed()) {
                permit(each, types);
                continue;
            }
            String name = each.getSimpleName();
            if (!each.isRecord() && !each.isEnum()) {
                throw new IllegalArgumentException(parent.getSimpleName() + ": it permits " + each.getTypeName()
                        + ", which must be a record, an enum or a sealed interface");
            }
            Permitted permitted = new Permitted(name, types.of(each, name));
            // Several interfaces may permit the same type.
            boolean first = byClass.putIfAbsent(each, permitted) == null;
            if (first && byName.put(name, permitted) != null) {
                throw new IllegalArgumentException(type.getSimpleName() + ": it permits two types with the name " + name
                        + ", by which values are told apart: rename one");
            }
        }
    }

    @Override
    void writeValue(Object value, ValueWriter out) {
        Permitted permitted =
                byClass.get(value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass());
        if (permitted == null) {
            throw new IllegalArgumentException(type.getSimpleName() + ": it does not permit "
                    + value.getClass().getTypeName());
        }
        out.text(permitted.name());
        permitted.type().write(value, out);
    }

    @Override
    Object readValue(int size, ValueReader in) {
        String name = in.text(size);
        Permitted permitted = byName.get(name);
        if (permitted == null) {
            throw new IllegalArgumentException(
                    type.getSimpleName() + ": there is no type " + name
                            + ": update this node if a later version has it; a type that was renamed or removed must come back");
        }
        Object value = permitted.type().read(in);
        if (value == null) {
            throw new IllegalArgumentException(name + ": null has no type");
        }
        return value;
    }
}
