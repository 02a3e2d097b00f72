package dev.coracle.entities.internal.conversion;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One type in a schema, such as a record, a list or {@code long}. Types form a graph, because records may be recursive.
 * A graph is modified only while it is being built.
 */
public final class SchemaTypeNode {
    public static final String RECORD = "record";
    public static final String SEALED = "sealed";
    public static final String ENUM = "enum";
    public static final String OPTIONAL = "Optional";

    /**
     * A record's field, a permitted type of a sealed interface, an enum constant, or a container's element type. For an
     * enum constant, {@code type} is the enum.
     *
     * @param isRemoved whether the application removed this field while it ran on a Coracle release before data format
     *     version 9
     */
    public record Field(String name, SchemaTypeNode type, List<String> formerNames, boolean isRemoved) {
        public Field(String name, SchemaTypeNode type) {
            this(name, type, List.of(), false);
        }

        /** Returns true if both fields have the same name, or if one was renamed from the other. */
        public boolean matches(Field other) {
            return name.equals(other.name) || formerNames.contains(other.name) || other.formerNames.contains(name);
        }
    }

    /**
     * The name of this type's binary encoding. Types that can read each other's bytes, such as {@code int} and
     * {@code long}, have the same value here.
     */
    public final String kind;

    /** The simple name of the Java type. */
    public final String name;

    public final List<Field> fields = new ArrayList<>();

    /** The class's {@code SchemaRevision}. */
    int revision = 1;

    /** The names of former fields whose data the application drops. */
    final List<String> droppedFields = new ArrayList<>();

    /**
     * The older types whose stored values the application converts to this type. Each is identified by its
     * {@linkplain #signature field names and types}. A type with a revision also lists a hash of each one's layout.
     */
    final List<List<String>> migratedFrom = new ArrayList<>();

    public SchemaTypeNode(String kind, String name) {
        this.kind = kind;
        this.name = name;
    }

    /** Returns a copy of this sealed interface type whose only permitted subtype is {@code permitted}. */
    public SchemaTypeNode permitting(Field permitted) {
        SchemaTypeNode single = new SchemaTypeNode(kind, "");
        single.fields.add(permitted);
        return single;
    }

    public @Nullable Field field(String fieldName) {
        for (Field field : fields) {
            if (field.name.equals(fieldName)) {
                return field;
            }
        }
        return null;
    }

    public List<String> fieldNames() {
        return fields.stream().map(Field::name).toList();
    }

    void addFormerName(String fieldName, String formerName) {
        fields.replaceAll(field -> field.name.equals(fieldName)
                ? new Field(
                        fieldName,
                        field.type,
                        Stream.concat(field.formerNames.stream(), Stream.of(formerName))
                                .toList(),
                        false)
                : field);
    }

    /** Returns this type and all types that are nested in it. */
    public Set<SchemaTypeNode> reachableTypes() {
        return SchemaSerializer.indexesOf(this).keySet();
    }

    /** Returns the reachable types with a simple name, such as {@code Order.Line} and {@code Invoice.Line}. */
    public List<SchemaTypeNode> typesNamed(String simpleName) {
        return reachableTypes().stream()
                .filter(type -> type.name.equals(simpleName))
                .toList();
    }

    SchemaTypeNode withoutOptional() {
        return kind.equals(OPTIONAL) ? fields.get(0).type : this;
    }

    /** Returns the type's name and fields, for error messages. */
    public String describe() {
        return isScalar() || isContainer()
                ? toString()
                : presentFields().stream()
                        .map(field -> isChoice() ? field.name : field.type + " " + field.name)
                        .collect(Collectors.joining(
                                ", ", (isRevised() ? "@SchemaRevision(" + revision + ") " : "") + name + "(", ")"));
    }

    public boolean drops(String fieldName) {
        return droppedFields.contains(fieldName);
    }

    boolean hadField(String fieldName) {
        return drops(fieldName) || fields.stream().anyMatch(field -> field.formerNames.contains(fieldName));
    }

    public int revision() {
        return revision;
    }

    /** Returns true if this type's revision is higher than the first. */
    public boolean isRevised() {
        return revision > 1;
    }

    boolean canBeRevised() {
        return kind.equals(RECORD) || kind.equals(ENUM);
    }

    public boolean hasFunctions() {
        return !migratedFrom.isEmpty();
    }

    public boolean hasFunctionUnknownTo(SchemaTypeNode other) {
        return !other.migratedFrom.containsAll(migratedFrom);
    }

    /** Returns true if a function has kept the signature, so that schemas list it just like the next function. */
    boolean hasAmbiguousSignature() {
        return hasFunctions() && migratedFrom.contains(signature());
    }

    /**
     * Returns true if the fields show that a function has replaced the other type with this one. A type that has or
     * drops all fields of this one may instead be a newer version, which has deleted the function.
     */
    public boolean isMigratedFrom(SchemaTypeNode other) {
        if (!hasFunctionUnknownTo(other)) {
            return false;
        }
        boolean lacksField = kind.equals(RECORD)
                && fields.stream()
                        .anyMatch(field -> !other.droppedFields.contains(field.name)
                                && other.fields.stream().noneMatch(field::matches));
        boolean differs =
                !signature().equals(other.signature()) && Collections.disjoint(fieldNames(), other.droppedFields);
        return lacksField || (differs && listsAsInput(other));
    }

    /** Returns true if the other type could precede a function that has only removed or narrowed fields. */
    boolean mayBeMigratedFrom(SchemaTypeNode other) {
        for (List<String> input : migratedFrom) {
            if (!other.migratedFrom.contains(input)
                    && input.containsAll(signature())
                    && Collections.disjoint(fieldNames(), other.droppedFields)
                    && other.fields.stream().anyMatch(field -> mayHaveChanged(field, input))) {
                return true;
            }
        }
        return false;
    }

    private boolean mayHaveChanged(Field field, List<String> input) {
        boolean removesFields = input.size() > fields.size();
        return fields.stream()
                .filter(field::matches)
                .findFirst()
                .map(own -> !removesFields && !own.type.hasSameStructure(field.type))
                .orElse(removesFields);
    }

    /** Returns true if this type has a function that the other type lacks, and whose input has the other's fields. */
    private boolean listsAsInput(SchemaTypeNode other) {
        return migratedFrom.stream()
                .anyMatch(input -> !other.migratedFrom.contains(input) && input.containsAll(other.signature()));
    }

    /** Returns the sorted names and types of the fields, which identify a type regardless of its own name. */
    List<String> signature() {
        return fields.stream()
                .map(field -> field.name + ":" + field.type.kind)
                .sorted()
                .toList();
    }

    /**
     * Returns true if this type is a sealed interface or an enum. Its {@code fields} then list the subtypes or
     * constants.
     */
    public boolean isChoice() {
        return kind.equals(SEALED) || kind.equals(ENUM);
    }

    public boolean isContainer() {
        return !isScalar() && !isChoice() && !kind.equals(RECORD);
    }

    /**
     * Returns true if this type is not a record, sealed interface, enum or container. {@code byte[]} counts as a
     * scalar.
     */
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

    /** Returns true if both types have the same fields and revisions throughout. Class names and removed fields are ignored. */
    public boolean hasSameStructure(SchemaTypeNode other) {
        return hasSameStructure(other, Set.of(), new HashSet<>());
    }

    /**
     * Returns true if a function's input class is a copy of this type. The nested classes that the input shares with the
     * current type are not compared, because they keep changing.
     */
    boolean isDescribedBy(SchemaTypeNode input, SchemaTypeNode current) {
        Set<SchemaTypeNode> currentTypes = current.reachableTypes();
        Set<SchemaTypeNode> shared = input.reachableTypes().stream()
                .filter(type -> !type.equals(input) && !type.isScalar() && !type.isContainer())
                .filter(type -> currentTypes.stream()
                        .anyMatch(other -> other.name.equals(type.name) && other.hasSameStructure(type)))
                .collect(Collectors.toSet());
        return hasSameStructure(input, shared, new HashSet<>());
    }

    private boolean hasSameStructure(
            SchemaTypeNode other, Set<SchemaTypeNode> skipped, Set<List<SchemaTypeNode>> assumed) {
        if (skipped.contains(other) || !assumed.add(List.of(this, other))) {
            return true;
        }
        List<Field> own = presentFields();
        List<Field> others = other.presentFields();
        boolean isSame = kind.equals(other.kind)
                && revision == other.revision
                && own.size() == others.size()
                && (!isScalar() || name.equals(other.name));
        for (int i = 0; isSame && i < own.size(); i++) {
            isSame = own.get(i).name.equals(others.get(i).name)
                    && own.get(i).type.hasSameStructure(others.get(i).type, skipped, assumed);
        }
        return isSame;
    }

    private List<Field> presentFields() {
        return fields.stream().filter(field -> !field.isRemoved).toList();
    }

    /**
     * Merges this type with a newer or older version of it. The result describes the values that either version stored
     * without a schema ID. It uses the names from {@code other} and the wider of any two numeric types, and has the
     * fields of both versions.
     */
    public SchemaTypeNode extendedBy(SchemaTypeNode other) {
        return extendedBy(other, new HashMap<>());
    }

    private SchemaTypeNode extendedBy(SchemaTypeNode other, Map<List<SchemaTypeNode>, SchemaTypeNode> done) {
        if (!kind.equals(other.kind) || isScalar()) {
            return kind.equals(other.kind) && NumberConversion.widens(other, this) ? this : other;
        }
        SchemaTypeNode union = new SchemaTypeNode(kind, other.name);
        SchemaTypeNode known = done.putIfAbsent(List.of(this, other), union);
        if (known != null) {
            return known;
        }
        union.revision = other.revision;
        union.migratedFrom.addAll(other.migratedFrom);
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
