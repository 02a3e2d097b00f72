package dev.coracle.entities.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.SchemaHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A searchable field in one schema of an entity's state. Values are compared by their text, which is the same for all
 * types of whole numbers. Indexes store hashes of that text, so it must never change.
 */
public final class StateField {
    private static final Set<String> NUMBERS =
            Set.of("byte", "short", "int", "long", "Byte", "Short", "Integer", "Long", "BigInteger");
    private static final Set<String> OTHER_TYPES = Set.of(
            "String",
            "boolean",
            "Boolean",
            "UUID",
            "Instant",
            "LocalDate",
            "LocalTime",
            "LocalDateTime",
            "OffsetDateTime",
            "Year",
            "YearMonth");

    /** A step from a record to one of its fields, or from an {@code Optional} to its content. */
    private record Step(SchemaTypeNode owner, int position) {
        SchemaTypeNode.Field field() {
            return owner.fields.get(position);
        }
    }

    public final String path;
    private final List<Step> steps;
    private final SchemaTypeNode type;

    private StateField(String path, List<Step> steps, SchemaTypeNode type) {
        this.path = path;
        this.steps = steps;
        this.type = type;
    }

    /** Resolves a path such as {@code customer.id}. Throws {@code IllegalArgumentException} if it is not searchable. */
    public static StateField of(ValueSchema schema, String path) {
        List<Step> steps = new ArrayList<>();
        SchemaTypeNode type = schema.type;
        for (String name : Objects.requireNonNull(path, "field").split("\\.", -1)) {
            if (!type.kind.equals(SchemaTypeNode.RECORD)) {
                throw invalid(path, "must lead through records, but " + type + " is not a record");
            }
            int position = type.fieldNames().indexOf(name);
            if (position < 0) {
                throw invalid(path, "does not exist; " + type + " has the fields " + type.fieldNames());
            }
            do {
                steps.add(new Step(type, position));
                type = type.fields.get(position).type();
                position = 0;
            } while (type.kind.equals(SchemaTypeNode.OPTIONAL));
        }
        if (type.kind.equals(SchemaTypeNode.RECORD) && !type.fields.isEmpty()) {
            throw invalid(
                    path,
                    "is the record " + type + "; name one of its fields, such as \"" + path + "."
                            + type.fields.get(0).name() + "\"");
        }
        if (!type.kind.equals(SchemaTypeNode.ENUM)
                && !(type.isScalar() && (NUMBERS.contains(type.name) || OTHER_TYPES.contains(type.name)))) {
            throw invalid(
                    path,
                    "has the type " + type + "; use a string, whole number, boolean, enum, UUID, LocalDate or Instant");
        }
        return new StateField(path, steps, type);
    }

    /** Resolves a path, or returns an empty optional if it is not searchable in the given schema. */
    public static Optional<StateField> find(ValueSchema schema, String path) {
        try {
            return Optional.of(of(schema, path));
        } catch (IllegalArgumentException absent) {
            return Optional.empty();
        }
    }

    private static IllegalArgumentException invalid(String path, String problem) {
        return new IllegalArgumentException("field: " + EntityStringValidator.quoted(path) + " " + problem);
    }

    /** Returns the text of a value that a caller searches for. Throws if the value has another type than the field. */
    public String textOf(Object value) {
        Objects.requireNonNull(value, "value: must not be null; pass Optional.empty() to search for a missing value");
        if (value instanceof Optional<?> optional) {
            return optional.map(this::textOf).orElse("");
        }
        String given =
                (value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass()).getSimpleName();
        boolean fits = value instanceof Enum<?> constant
                ? given.equals(type.name) && type.field(constant.name()) != null
                : type.isScalar()
                        && (NUMBERS.contains(type.name) ? NUMBERS.contains(given) : given.equalsIgnoreCase(type.name));
        if (!fits) {
            throw new IllegalArgumentException("value: " + EntityStringValidator.quoted(value.toString())
                    + " has the type " + given + ", but the field \"" + path + "\" needs the type " + type);
        }
        return "=" + (value instanceof Enum<?> constant ? constant.name() : value);
    }

    /** Returns the text of this field in a state that {@link ValueSchema#values} has decoded. */
    public String textIn(@Nullable Object state) {
        Object value = state;
        for (Step step : steps) {
            value = value instanceof List<?> parts && !parts.isEmpty() ? parts.get(step.position) : null;
        }
        return value == null ? "" : "=" + value;
    }

    public static long hash(String text) {
        return ValueSchema.hash(text.getBytes(UTF_8));
    }

    /**
     * Returns true if {@code reader}, to whose schema this field belongs, is certain to read the field with the text
     * that {@code writer} has stored under the same path.
     */
    public boolean isReadUnchanged(ValueSchema writer, VersionedCodec reader) {
        if (writer.id == reader.schema.id) {
            return true;
        }
        StateField stored = find(writer, path).orElse(null);
        if (stored == null || !type.fieldNames().containsAll(stored.type.fieldNames())) {
            return false;
        }
        var conversion = reader.conversionFrom(writer, SchemaToSchemaValueConverter.Mode.LENIENT);
        return conversion.problems.isEmpty()
                && conversion.ambiguities.possiblyOlder.isEmpty()
                && !stored.hasReusedName()
                && !hasReusedName()
                && conversion.declarations.stream().noneMatch(stored::isAffectedBy);
    }

    /** Returns true if a name in this field's path, or of one of its constants, once belonged to another. */
    private boolean hasReusedName() {
        return steps.stream().anyMatch(step -> isFormerName(step.field().name(), step.owner))
                || type.fieldNames().stream().anyMatch(name -> isFormerName(name, type));
    }

    private static boolean isFormerName(String name, SchemaTypeNode owner) {
        return owner.fields.stream().anyMatch(field -> field.formerNames().contains(name));
    }

    /** Returns true if the history's entry for this field's schema records a declaration that may change the field. */
    public boolean isConvertedIn(SchemaHistory.Entry entry) {
        // Only the notes list the functions that were added after the schema was retired, or before a rollback.
        return entry.declarations().stream().anyMatch(this::isAffectedBy)
                || new SchemaNotes(entry.notes()).replacedIn.keySet().stream().anyMatch(this::isAffectedBy);
    }

    /** Returns true if a declaration, in the form {@code Type} or {@code Type.field}, may change this field. */
    private boolean isAffectedBy(String declaration) {
        return declaration.equals(type.name)
                || declaration.startsWith(type.name + ".")
                || steps.stream()
                        .anyMatch(step -> declaration.equals(step.owner.name)
                                || declaration.equals(
                                        step.owner.name + "." + step.field().name()));
    }
}
