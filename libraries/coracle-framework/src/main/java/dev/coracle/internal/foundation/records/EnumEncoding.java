package dev.coracle.internal.foundation.records;

import java.util.HashMap;
import java.util.Map;

/** The encoding of an enum, which is the constant's name. */
public final class EnumEncoding extends TypeEncoding.Reference {
    private final Class<?> type;
    private final Map<String, Object> constants = new HashMap<>();

    public EnumEncoding(Class<?> type) {
        this.type = type;
        for (Object constant : type.getEnumConstants()) {
            constants.put(((Enum<?>) constant).name(), constant);
        }
    }

    @Override
    void writeValue(Object value, BinaryValueWriter out) {
        out.text(((Enum<?>) value).name());
    }

    @Override
    Object readValue(int size, BinaryValueReader in) {
        return constant(in.text(size));
    }

    public Object constant(String name) {
        Object constant = constants.get(name);
        if (constant == null) {
            throw new NewerValueException(type.getSimpleName() + ": there is no constant " + name
                    + ": update this node if a later version has it;"
                    + " a renamed or removed constant must be restored");
        }
        return constant;
    }
}
