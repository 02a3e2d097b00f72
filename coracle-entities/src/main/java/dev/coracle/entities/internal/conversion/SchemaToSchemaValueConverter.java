package dev.coracle.entities.internal.conversion;

import dev.coracle.entities.internal.conversion.SchemaTypeNode.Field;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Converts a value from the schema with which it was written to the schema of the code that reads it. Fields are
 * matched by name. Immutable after construction.
 *
 * <p>The constructor compares the two schemas, and lists the incompatible differences in {@link #problems}. Values that
 * those differences do not affect can still be converted. This lets an older application version read values that a
 * newer version wrote.
 */
public final class SchemaToSchemaValueConverter {
    /**
     * Specifies what happens to a field that is in the schema with which a value was written, but not in the reader's
     * schema.
     */
    public enum Mode {
        /** Fails if the value has a non-empty field that the reader lacks, unless the field was dropped or renamed. */
        STRICT,
        /** Like {@link #STRICT}, but never infers from a field's position and type that the field was renamed. */
        DECLARED_ONLY,
        /** Ignores fields that the reader lacks. Used for responses, which are never stored. */
        LENIENT
    }

    /** Converts one value, in the representation of {@code Codec.ofShape}. */
    private interface Step {
        @Nullable
        Object apply(@Nullable Object value);
    }

    /** One message per schema change that the application has not declared. Each says what to declare. */
    public final Set<String> problems = new LinkedHashSet<>();

    /**
     * Maps each field that is assumed to be renamed, judging by its position and type, to a warning. The keys have the
     * form {@code Type.field}.
     */
    public final Map<String, String> assumedRenames = new LinkedHashMap<>();

    /**
     * The types and fields of the source schema that the application has declared as renamed, dropped or migrated. Each
     * has the form {@code Type} or {@code Type.field}.
     */
    public final Set<String> declarations = new TreeSet<>();

    /**
     * The fields of the source schema that the target schema lacks, except those declared as dropped. Each has the form
     * {@code Type.field}.
     */
    public final Set<String> unknownFields = new TreeSet<>();

    private final Mode mode;
    private final List<ValueMigration> migrations;
    private final Map<List<SchemaTypeNode>, Step> steps = new HashMap<>();

    /**
     * The pairs of types that {@code passesTrial} is currently comparing. Prevents endless recursion on recursive
     * types.
     */
    private final Set<List<SchemaTypeNode>> trials;

    private final Step root;
    private boolean isPositional = true;
    private boolean isComplete = true;

    public SchemaToSchemaValueConverter(
            SchemaTypeNode from, SchemaTypeNode to, Mode mode, List<ValueMigration> migrations) {
        this(from, to, mode, migrations, new HashSet<>());
    }

    private SchemaToSchemaValueConverter(
            SchemaTypeNode from,
            SchemaTypeNode to,
            Mode mode,
            List<ValueMigration> migrations,
            Set<List<SchemaTypeNode>> trials) {
        this.mode = mode;
        this.migrations = migrations;
        this.trials = trials;
        root = step(from, to, null, to.name);
    }

    /**
     * Returns true if the reader can correctly decode the writer's bytes without any conversion. Coracle releases
     * before data format version 9 cannot convert values, so they support only such schema changes.
     */
    public boolean isPositional() {
        return isPositional;
    }

    /** Returns true if every field of a converted value comes from the original value, with its meaning unchanged. */
    public boolean isComplete() {
        return isComplete;
    }

    /**
     * Converts an encoded value.
     *
     * @throws IllegalArgumentException if the value is corrupt, or if the reader's schema cannot represent the value
     */
    @SuppressWarnings("NullAway") // NullAway does not see that the codec accepts null.
    public byte[] convert(byte[] value, ValueSchema from, ValueSchema to) {
        return isPositional ? value : to.values.encode(root.apply(from.values.decode(value)));
    }

    /**
     * Returns the function that converts a value of type {@code from} to type {@code to}.
     *
     * @param owner the reader's record that contains the value, or null
     * @param place the name of the value in error messages
     */
    private Step step(SchemaTypeNode from, SchemaTypeNode to, @Nullable SchemaTypeNode owner, String place) {
        List<SchemaTypeNode> pair = List.of(from, to);
        if (from.isScalar() || from.isContainer()) {
            return newStep(from, to, owner, place);
        }
        // Store a placeholder for this pair of types first, because the fields of a recursive type lead back to it.
        if (steps.putIfAbsent(pair, value -> value) == null) {
            steps.put(pair, newStep(from, to, owner, place));
        }
        return value -> Objects.requireNonNull(steps.get(pair)).apply(value);
    }

    private Step newStep(SchemaTypeNode from, SchemaTypeNode to, @Nullable SchemaTypeNode owner, String place) {
        ValueMigration migration = findMigration(from, to);
        if (migration != null) {
            return migrate(from, migration);
        }
        isComplete &= from.migratedFrom.containsAll(to.migratedFrom);
        if (isMigratedFrom(from, to)) {
            return incompatible(
                    place + " was migrated by a newer version",
                    "Deploy that version again, or declare the fields that were renamed or dropped after it");
        }
        if (from.kind.equals("Void") || (to.kind.equals("Void") && mode == Mode.LENIENT)) {
            isPositional &= from.kind.equals("Void");
            return value -> null;
        }
        if (to.kind.equals(SchemaTypeNode.OPTIONAL) && !from.kind.equals(to.kind)) {
            isPositional = false;
            Step element = step(from, to.fields.get(0).type(), owner, place);
            return value -> value == null ? List.of() : Collections.singletonList(element.apply(value));
        }
        String change = place + " has changed from " + from + " to " + to;
        if (from.kind.equals(SchemaTypeNode.OPTIONAL) && !from.kind.equals(to.kind)) {
            isPositional = false;
            problems.add(change + ". " + migrateAdvice(from, to, owner));
            Step element = step(from.fields.get(0).type(), to, owner, place);
            return value -> element.apply(value instanceof List<?> list && !list.isEmpty() ? list.get(0) : null);
        }
        if (from.isScalar()
                && to.isScalar()
                && (NumberConversion.widens(from, to) || NumberConversion.widens(to, from))) {
            isPositional &= from.kind.equals(to.kind);
            if (!NumberConversion.widens(from, to) || (to.isPrimitive() && !from.isPrimitive())) {
                problems.add(change + ". " + migrateAdvice(from, to, owner));
            }
            return value -> value != null
                    ? NumberConversion.convert(value, from, to)
                    : to.isPrimitive() ? fail(place + " is null, which the type " + to + " cannot hold") : null;
        }
        if (!from.kind.equals(to.kind)) {
            return incompatible(change, migrateAdvice(from, to, owner));
        }
        return skippingNull(
                from.isChoice()
                        ? choice(from, to)
                        : from.isContainer() ? elements(from, to, owner, place) : fields(from, to));
    }

    private Function<Object, @Nullable Object> elements(
            SchemaTypeNode from, SchemaTypeNode to, @Nullable SchemaTypeNode owner, String place) {
        List<Step> parts = new ArrayList<>();
        for (int i = 0; i < to.fields.size(); i++) {
            parts.add(step(from.fields.get(i).type(), to.fields.get(i).type(), owner, place));
        }
        return value -> {
            List<@Nullable Object> converted = new ArrayList<>();
            for (Object element : (List<?>) value) {
                converted.add(parts.get(converted.size() % parts.size()).apply(element));
            }
            return converted;
        };
    }

    private Function<Object, @Nullable Object> fields(SchemaTypeNode from, SchemaTypeNode to) {
        List<@Nullable Field> sources = matchFields(from, to);
        List<Function<List<?>, @Nullable Object>> getters = new ArrayList<>();
        for (int i = 0; i < to.fields.size(); i++) {
            Field target = to.fields.get(i);
            Field source = sources.get(i);
            if (source == null) {
                isComplete = false;
                isPositional &= i >= from.fields.size();
                getters.add(values -> target.type().defaultValue());
            } else {
                int index = from.fields.indexOf(source);
                isPositional &= index == i;
                Step field = step(source.type(), target.type(), to, to.name + "." + target.name());
                getters.add(values -> field.apply(values.get(index)));
            }
        }
        List<Field> unknown = from.fields.stream()
                .filter(field -> !sources.contains(field) && !isIgnored(field, from, to))
                .toList();
        return value -> {
            List<?> values = (List<?>) value;
            for (Field field : unknown) {
                Object lost = values.get(from.fields.indexOf(field));
                if (lost != null && !lost.equals(field.type().defaultValue())) {
                    fail(to.name + "." + field.name() + " has a value, but this version does not have that field");
                }
            }
            return getters.stream().map(getter -> getter.apply(values)).toList();
        };
    }

    /** Returns, for each field of the target type, the matching field of the source type, or null if there is none. */
    private List<@Nullable Field> matchFields(SchemaTypeNode from, SchemaTypeNode to) {
        List<@Nullable Field> sources = new ArrayList<>();
        to.fields.forEach(target -> sources.add(from.field(target.name())));
        for (int i = 0; i < sources.size(); i++) {
            Field target = to.fields.get(i);
            for (Field source : from.fields) {
                if (sources.get(i) == null && !sources.contains(source) && matches(from, source, target)) {
                    sources.set(i, source);
                }
            }
        }
        for (int i = 0; i < Math.min(sources.size(), from.fields.size()); i++) {
            Field source = from.fields.get(i);
            Field target = to.fields.get(i);
            if (sources.get(i) == null
                    && !sources.contains(source)
                    && mode != Mode.DECLARED_ONLY
                    && !source.isRemoved()
                    && !to.droppedFields.contains(source.name())
                    && !from.droppedFields.contains(target.name())
                    && passesTrial(
                            source.type(), target.type(), Mode.STRICT, SchemaToSchemaValueConverter::isPositional)) {
                sources.set(i, source);
                assumedRenames.put(
                        from.name + "." + source.name(),
                        to.name + "." + target.name() + " takes the values of the former field " + source.name()
                                + ", because it has that field's position and type. If the field was renamed, add "
                                + renamedField(to, source.name(), target.name()) + ". Otherwise add "
                                + droppedField(to, source));
            }
        }
        return sources;
    }

    private boolean matches(SchemaTypeNode from, Field source, Field target) {
        if (target.formerNames().contains(source.name())) {
            declarations.add(from.kind.equals(SchemaTypeNode.SEALED) ? source.name() : from.name + "." + source.name());
        }
        return source.matches(target);
    }

    /** Returns true if the values of a field that the reader does not have may be discarded. */
    private boolean isIgnored(Field field, SchemaTypeNode from, SchemaTypeNode to) {
        boolean isDropped = to.droppedFields.contains(field.name());
        if (isDropped) {
            declarations.add(from.name + "." + field.name());
        }
        if (isDropped || mode == Mode.LENIENT) {
            isPositional = false;
            return true;
        }
        if (!field.isRemoved()) {
            unknownFields.add(from.name + "." + field.name());
            problems.add(to.name + "." + field.name() + " was removed. To drop its data, add " + droppedField(to, field)
                    + ". If the field was renamed, add " + renamedField(to, field.name(), "NEW_NAME"));
        }
        return false;
    }

    /** Returns a function that converts values of an enum or a sealed interface. */
    private Function<Object, @Nullable Object> choice(SchemaTypeNode from, SchemaTypeNode to) {
        boolean isEnum = from.kind.equals(SchemaTypeNode.ENUM);
        Map<String, Step> options = new HashMap<>();
        for (Field source : from.fields) {
            Field target = to.field(source.name());
            for (Field other : to.fields) {
                if (target == null && matches(from, source, other)) {
                    target = other;
                    isPositional = false;
                }
            }
            if (target == null) {
                options.put(source.name(), removedOption(source, from, to));
            } else {
                String name = target.name();
                Step content = isEnum ? value -> name : step(source.type(), target.type(), null, name);
                options.put(
                        source.name(),
                        isEnum ? content : value -> Map.entry(name, Objects.requireNonNull(content.apply(value))));
            }
        }
        return value -> value instanceof Map.Entry<?, ?> permitted
                ? Objects.requireNonNull(options.get(permitted.getKey())).apply(permitted.getValue())
                : options.getOrDefault(value, constant -> constant).apply(value);
    }

    private Step removedOption(Field source, SchemaTypeNode from, SchemaTypeNode to) {
        for (ValueMigration migration : migrations) {
            if (migration.source().type.name.equals(source.name()) && migration.produces(to)) {
                return migrate(source.type(), migration);
            }
        }
        String name = source.name();
        if (!source.isRemoved()) {
            problems.add(
                    from.kind.equals(SchemaTypeNode.ENUM)
                            ? to.name + "." + name + " was removed. If the constant was renamed, add .renamedConstant("
                                    + to.name + ".NEW_NAME, \"" + name + "\"). Otherwise: "
                                    + migrateAdvice(from, to, to)
                            : name + " was removed from " + to.name + ". If the class was renamed, add"
                                    + " .renamedClass(NewName.class, \"" + name
                                    + "\"). Otherwise keep the class outside"
                                    + " of " + to.name + ", and add .migrate(" + name + ".class, " + to.name
                                    + ".class, old -> ...)");
        }
        return value -> fail(to.name + " has no " + name + " in this version");
    }

    /**
     * Returns the application's conversion function between the two types, or null if none applies. Prefers a function
     * whose input type has the same structure as the written type.
     */
    private @Nullable ValueMigration findMigration(SchemaTypeNode from, SchemaTypeNode to) {
        return migrations.stream()
                .filter(migration -> migration.produces(to)
                        && !from.hasSameStructure(to)
                        && !from.migratedFrom.contains(migration.source().type.signature())
                        && passesTrial(
                                from, migration.source().type, Mode.DECLARED_ONLY, trial -> trial.problems.isEmpty()))
                .min(Comparator.comparing((ValueMigration migration) -> !from.hasSameStructure(migration.source().type))
                        .thenComparingInt(
                                migration -> migration.source().type.fields.size()))
                .orElse(null);
    }

    private Step migrate(SchemaTypeNode from, ValueMigration migration) {
        isPositional = false;
        declarations.add(from.name);
        Step toSource = step(from, migration.source().type, null, from.name);
        return skippingNull(value -> migration.apply(Objects.requireNonNull(toSource.apply(value))));
    }

    /**
     * Returns true if the reader is outdated: the value was written by a newer application version, which migrates the
     * reader's type to the written type. A migration cannot be reversed. Returns false for a reader that has, or
     * declares as dropped, every written field. Such a reader is a newer version that has deleted the migration.
     */
    private static boolean isMigratedFrom(SchemaTypeNode from, SchemaTypeNode to) {
        boolean lacksField = from.kind.equals(SchemaTypeNode.RECORD)
                && from.fields.stream()
                        .anyMatch(field -> !to.droppedFields.contains(field.name())
                                && to.fields.stream().noneMatch(field::matches));
        boolean differs =
                !from.signature().equals(to.signature()) && Collections.disjoint(from.fieldNames(), to.droppedFields);
        return from.migratedFrom.stream()
                .filter(source -> !to.migratedFrom.contains(source))
                .anyMatch(source -> lacksField || (differs && source.containsAll(to.signature())));
    }

    private boolean passesTrial(
            SchemaTypeNode from, SchemaTypeNode to, Mode trialMode, Predicate<SchemaToSchemaValueConverter> test) {
        if (!trials.add(List.of(from, to))) {
            return true;
        }
        boolean passes = test.test(new SchemaToSchemaValueConverter(from, to, trialMode, migrations, trials));
        trials.remove(List.of(from, to));
        return passes;
    }

    private Step incompatible(String change, String advice) {
        isPositional = false;
        isComplete = false;
        problems.add(change + ". " + advice);
        return value -> fail(change);
    }

    private static Step skippingNull(Function<Object, @Nullable Object> conversion) {
        return value -> value == null ? null : conversion.apply(value);
    }

    private static Object fail(String reason) {
        throw new IllegalArgumentException(reason);
    }

    private static String migrateAdvice(SchemaTypeNode from, SchemaTypeNode to, @Nullable SchemaTypeNode owner) {
        if (owner == null && from.isScalar()) {
            return "Add .migrate(" + from.name + ".class, " + to.name + ".class, old -> ...)";
        }
        String name = (owner == null ? to : owner).name;
        return "Keep the old class as " + name + "V1, and add .migrate(" + name + "V1.class, " + name
                + ".class, old -> ...)";
    }

    private static String renamedField(SchemaTypeNode owner, String formerName, String name) {
        return ".renamedField(" + owner.name + ".class, \"" + formerName + "\", \"" + name + "\")";
    }

    private static String droppedField(SchemaTypeNode owner, Field field) {
        return ".droppedField(" + owner.name + ".class, \"" + field.name() + "\")";
    }
}
