package dev.coracle.entities.internal.conversion;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One type in a schema, such as a record, a list or {@code long}. Types form a graph, because records may be recursive.
 * A graph is modified only while it is being built.
 */
public final class ValueType {
    public static final String RECORD = "record";
    public static final String SEALED = "sealed";
    public static final String ENUM = "enum";
    public static final String OPTIONAL = "Optional";

    /**
     * A record's field, a permitted type of a sealed interface, an enum constant, or a container's element type. The
     * type of a constant is its enum.
     *
     * @param isRemoved whether a release before level 9 saw the application remove this field
     */
    public record Field(String name, ValueType type, List<String> formerNames, boolean isRemoved) {
        public Field(String name, ValueType type) {
            this(name, type, List.of(), false);
        }

        /** Returns true if both fields have the same name, or if one was renamed from the other. */
        public boolean matches(Field other) {
            return name.equals(other.name) || formerNames.contains(other.name) || other.formerNames.contains(name);
        }
    }

    /** The encoding, which is equal for types that can read each other's bytes, such as {@code int} and {@code long}. */
    public final String kind;

    /** The simple name of the Java type. */
    public final String name;

    public final List<Field> fields = new ArrayList<>();

    /** The names of former fields whose data the application drops. */
    final List<String> droppedFields = new ArrayList<>();

    /** The {@linkplain #signature signatures} of the former types from which the application migrates to this type. */
    final List<List<String>> migratedFrom = new ArrayList<>();

    public ValueType(String kind, String name) {
        this.kind = kind;
        this.name = name;
    }

    /** Returns a sealed interface that permits only one of this interface's types. */
    public ValueType permitting(Field permitted) {
        ValueType single = new ValueType(kind, "");
        single.fields.add(permitted);
        return single;
    }

    public @Nullable Field field(String fieldName) {
        return fields.stream()
                .filter(field -> field.name.equals(fieldName))
                .findFirst()
                .orElse(null);
    }

    public List<String> fieldNames() {
        return fields.stream().map(Field::name).toList();
    }

    /** Returns the sorted names and types of the fields, which identify a type regardless of its own name. */
    List<String> signature() {
        return fields.stream()
                .map(field -> field.name + ":" + field.type.kind)
                .sorted()
                .toList();
    }

    /** Returns true for a sealed interface or an enum, whose values name one of the fields. */
    public boolean isChoice() {
        return kind.equals(SEALED) || kind.equals(ENUM);
    }

    public boolean isContainer() {
        return !isScalar() && !isChoice() && !kind.equals(RECORD);
    }

    /** Returns true for a type whose values have no parts. That includes {@code byte[]}, which has an element type. */
    public boolean isScalar() {
        return kind.equals("byte[]") || (fields.isEmpty() && !isChoice() && !kind.equals(RECORD));
    }

    public boolean isPrimitive() {
        return isScalar() && defaultValue() != null;
    }

    /** Returns the default value of a field of this type: zero, false, an empty list for a collection, or null. */
    public @Nullable Object defaultValue() {
        if (!isScalar()) {
            return isContainer() && !kind.equals("array") ? List.of() : null;
        }
        return switch (name) {
            case "boolean" -> false;
            case "char" -> '\0';
            case "byte" -> (byte) 0;
            case "short" -> (short) 0;
            case "int" -> 0;
            case "long" -> 0L;
            case "float" -> 0f;
            case "double" -> 0d;
            default -> null;
        };
    }

    /** Returns true if both types have the same fields throughout. Class names and removed fields are ignored. */
    public boolean hasSameStructure(ValueType other) {
        return hasSameStructure(other, new HashSet<>());
    }

    private boolean hasSameStructure(ValueType other, Set<List<ValueType>> assumed) {
        if (!assumed.add(List.of(this, other))) {
            return true;
        }
        List<Field> own = presentFields();
        List<Field> others = other.presentFields();
        boolean isSame =
                kind.equals(other.kind) && own.size() == others.size() && (!isScalar() || name.equals(other.name));
        for (int i = 0; isSame && i < own.size(); i++) {
            isSame = own.get(i).name.equals(others.get(i).name)
                    && own.get(i).type.hasSameStructure(others.get(i).type, assumed);
        }
        return isSame;
    }

    private List<Field> presentFields() {
        return fields.stream().filter(field -> !field.isRemoved).toList();
    }

    /**
     * Returns a type that describes the untagged values of both this type and a newer or older one. The result has the
     * other type's names, the wider of two numbers, and the fields that only one of the types has.
     */
    public ValueType extendedBy(ValueType other) {
        return extendedBy(other, new HashMap<>());
    }

    private ValueType extendedBy(ValueType other, Map<List<ValueType>, ValueType> done) {
        if (!kind.equals(other.kind) || isScalar()) {
            return kind.equals(other.kind) && NumberConversion.widens(other, this) ? this : other;
        }
        ValueType union = new ValueType(kind, other.name);
        ValueType known = done.putIfAbsent(List.of(this, other), union);
        if (known != null) {
            return known;
        }
        List<Field> left = new ArrayList<>(fields);
        for (Field field : other.fields) {
            Field own = isChoice() ? field(field.name) : left.isEmpty() ? null : left.get(0);
            left.remove(own);
            union.fields.add(new Field(
                    field.name,
                    kind.equals(ENUM) ? union : own == null ? field.type : own.type.extendedBy(field.type, done)));
        }
        left.forEach(own -> union.fields.add(kind.equals(ENUM) ? new Field(own.name, union) : own));
        return union;
    }

    @Override
    public String toString() {
        return isContainer() && !kind.equals("array")
                ? name
                        + fields.stream()
                                .map(Field::type)
                                .toList()
                                .toString()
                                .replace('[', '<')
                                .replace(']', '>')
                : name;
    }
}
