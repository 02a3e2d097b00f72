package dev.coracle.internal.foundation.records;

import java.util.HashMap;
import java.util.Map;

/**
 * The encoding of a sealed interface: the simple name of the value's class, followed by the value. Intermediate sealed
 * interfaces do not appear in the encoding.
 */
final class SealedInterfaceEncoding extends TypeEncoding.Reference {
    private record Permitted(String name, TypeEncoding type) {}

    private final Class<?> type;
    private final Map<String, Permitted> byName = new HashMap<>();
    private final Map<Class<?>, Permitted> byClass = new HashMap<>();

    SealedInterfaceEncoding(Class<?> type) {
        this.type = type;
    }

    /** Resolves the encodings of the permitted types, which may refer recursively to this interface. */
    void resolve(ResolvedJavaType generic, TypeEncodingResolver types) {
        for (ResolvedJavaType subtype : generic.permitted()) {
            String name = subtype.raw().getSimpleName();
            Permitted permitted = new Permitted(name, types.of(subtype, name));
            // The same subtype can occur more than once, if several nested sealed interfaces permit it. That is not a
            // name clash.
            boolean first = byClass.putIfAbsent(subtype.raw(), permitted) == null;
            if (first && byName.put(name, permitted) != null) {
                throw new IllegalArgumentException(type.getSimpleName() + ": it permits two types with the name " + name
                        + ", which identifies them in the encoding: rename one");
            }
        }
    }

    @Override
    void writeValue(Object value, BinaryValueWriter out) {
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
    Object readValue(int size, BinaryValueReader in) {
        String name = in.text(size);
        Permitted permitted = byName.get(name);
        if (permitted == null) {
            throw new NewerValueException(type.getSimpleName() + ": there is no type " + name
                    + ": update this node if a later version has it; a renamed or removed type must be restored");
        }
        Object value = permitted.type().read(in);
        if (value == null) {
            throw new IllegalArgumentException("corrupt encoding: the type " + name + " is followed by null");
        }
        return value;
    }
}
