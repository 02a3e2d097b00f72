package dev.coracle.entities.internal.conversion;

import dev.coracle.entities.internal.conversion.MigrationSelector.Selection;
import dev.coracle.entities.internal.conversion.SchemaTypeNode.Field;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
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
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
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

    /** Converts one value, in the representation of {@code GenericValueCodec}. */
    private interface Step {
        @Nullable
        Object apply(@Nullable Object value);
    }

    /**
     * The way in which one written type is converted.
     *
     * @param input the first function's input, or the reader's type if there is no function
     * @param targets maps the name of a written field to its field in {@code input}
     */
    record Route(List<ValueMigration> functions, SchemaTypeNode input, Map<String, Field> targets) {}

    /** One message per schema change that the application has not declared. Each says what to declare. */
    public final Set<String> problems = new LinkedHashSet<>();

    /** One message per written type whose revision is higher than the reader's. Each such type is a problem too. */
    public final Set<String> laterRevisions = new LinkedHashSet<>();

    /**
     * The fields that this conversion treats as renamed because of their position and type, by {@code Type.field}.
     * Earlier releases accepted such renames. A conversion with any other one must not be used.
     */
    public final Map<String, ReplacedField> assumedRenames = new LinkedHashMap<>();

    /** The fields that were replaced in their position, whether or not a rename is assumed. */
    public final Set<ReplacedField> replacedFields = new LinkedHashSet<>();

    public final MigrationAmbiguities ambiguities =
            new MigrationAmbiguities((from, to) -> fits(from, to, Mode.DECLARED_ONLY));

    /** The functions that this conversion applies, in the form of {@link ConversionFacts#functions}. */
    public final Map<String, String> functions = new TreeMap<>();

    /** The fields that get a default other than null, in the form of {@link ConversionFacts#addedFields}. */
    public final Map<String, String> addedFields = new TreeMap<>();

    /** The names of the written types whose first function takes a copy of exactly that type. */
    public final Set<String> exactInputs = new HashSet<>();

    /** The names of the written types that occur outside of dropped fields. */
    public final Set<String> convertedTypes = new HashSet<>();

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

    final SchemaTypeNode writer;
    final SchemaTypeNode reader;
    final Mode mode;
    final List<ValueMigration> migrations;

    /** Maps each written subtype that the reader no longer permits to the input of the function that converts it. */
    final Map<SchemaTypeNode, SchemaTypeNode> removedSubtypes = new HashMap<>();

    private final ConversionFacts facts;
    private final Map<List<SchemaTypeNode>, List<ValueMigration>> paths = new HashMap<>();
    private final Map<List<SchemaTypeNode>, Map<String, Field>> targets = new HashMap<>();

    private final Map<List<SchemaTypeNode>, Step> steps = new LinkedHashMap<>();

    /**
     * The pairs of types that {@code passesTrial} is currently comparing. Prevents endless recursion on recursive
     * types.
     */
    private final Set<List<Object>> trials;

    private final Step root;
    private boolean isPositional = true;
    private boolean isComplete = true;

    /** Whether a map may have become sorted. Its bytes stay readable, but different keys may then compare as equal. */
    private boolean changesMapClass;

    public SchemaToSchemaValueConverter(
            SchemaTypeNode from, SchemaTypeNode to, Mode mode, List<ValueMigration> migrations) {
        this(from, to, mode, migrations, ConversionFacts.NONE);
    }

    public SchemaToSchemaValueConverter(
            SchemaTypeNode from, SchemaTypeNode to, Mode mode, List<ValueMigration> migrations, ConversionFacts facts) {
        this(from, to, mode, migrations, facts, new HashSet<>());
    }

    private SchemaToSchemaValueConverter(
            SchemaTypeNode from,
            SchemaTypeNode to,
            Mode mode,
            List<ValueMigration> migrations,
            ConversionFacts facts,
            Set<List<Object>> trials) {
        writer = from;
        reader = to;
        this.facts = facts;
        this.mode = mode;
        this.migrations = migrations;
        this.trials = trials;
        root = trials.isEmpty() ? step(from, to, null, to.name) : byName(from, to, null, to.name);
    }

    Route routeOf(SchemaTypeNode from, SchemaTypeNode to) {
        List<ValueMigration> path = paths.getOrDefault(List.of(from, to), List.of());
        SchemaTypeNode input = path.isEmpty() ? to : path.get(0).input();
        return new Route(path, input, targets.getOrDefault(List.of(from, input), Map.of()));
    }

    List<TypeConversion> types() {
        return steps.keySet().stream()
                .map(pair -> new TypeConversion(this, pair.get(0), pair.get(1)))
                .toList();
    }

    /** Returns the inputs of separate functions with which a type that passes a function could be confused. */
    List<SchemaTypeNode> alternativeInputs(SchemaTypeNode from, SchemaTypeNode to) {
        Route route = routeOf(from, to);
        MigrationSelector selector = new MigrationSelector(from, to, migrations);
        return selector.alternativesTo(route.functions)
                .map(ValueMigration::input)
                .filter(input -> isReadableAs(from, input) || isReadableAs(input, route.input))
                .toList();
    }

    /** Unlike {@link #fits}, this may be called after construction, by any thread. */
    private boolean isReadableAs(SchemaTypeNode from, SchemaTypeNode to) {
        var trial = new SchemaToSchemaValueConverter(from, to, Mode.DECLARED_ONLY, migrations);
        return trial.problems.isEmpty();
    }

    /** Returns true if several written types have this name, or if one is converted to several types. */
    boolean hasSeveralRoutes(String typeName) {
        return steps.keySet().stream()
                        .filter(pair -> pair.get(0).name.equals(typeName))
                        .count()
                > 1;
    }

    public boolean convertsRemovedSubtype() {
        return !removedSubtypes.isEmpty();
    }

    /** Returns the functions that convert the application's class with this name, unless it has several routes. */
    public List<ValueMigration> functionsOf(String typeName) {
        return paths.entrySet().stream()
                .filter(path -> path.getKey().get(0).name.equals(typeName)
                        && steps.containsKey(path.getKey())
                        && !hasSeveralRoutes(typeName))
                .flatMap(path -> path.getValue().stream())
                .toList();
    }

    public boolean sharesFunctionWith(SchemaToSchemaValueConverter other) {
        return !Collections.disjoint(
                routeOf(writer, reader).functions, other.routeOf(other.writer, other.reader).functions);
    }

    public boolean hasFunctionFor(SchemaTypeNode result) {
        return paths.values().stream()
                .anyMatch(path -> path.get(path.size() - 1).produces(result));
    }

    /** Returns true if a conversion between the same schemas, but with other facts, gives the same results. */
    public boolean hasSameEffect(SchemaToSchemaValueConverter other) {
        return paths.equals(other.paths) && addedFields.equals(other.addedFields) && problems.equals(other.problems);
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
        return isPositional && !changesMapClass ? value : to.values.encode(root.apply(from.values.decode(value)));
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
        convertedTypes.add(from.name);
        MigrationSelector selector = new MigrationSelector(from, to, migrations);
        if (selector.needsInference()) {
            return inferredStep(from, to, owner, place);
        }
        migrations.stream()
                .filter(selector::lacksNewRevision)
                .forEach(function ->
                        ambiguities.noteUnchangedRevision(from, to, function, selector.repeatsRevision(function)));
        Selection selection = selector.select(
                function -> fits(from, function.input(), Mode.DECLARED_ONLY) || isRecordedFor(from, function));
        if (!selection.isDetermined() || selector.hasRival(selection)) {
            return undetermined(from, to, selection);
        }
        return selection.path().isEmpty() ? byName(from, to, owner, place) : migrate(from, to, selection.path());
    }

    private Step undetermined(SchemaTypeNode from, SchemaTypeNode to, Selection selection) {
        SchemaTypeNode input = selection.path().get(0).input();
        if (new MigrationSelector(from, to, migrations).hasRival(selection)) {
            return incompatible(
                    "Several functions take the fields and the revision of " + input.describe(),
                    "If one input is a later copy, correct its @SchemaRevision. Otherwise "
                            + DeclarationAdvice.merge(from, to));
        }
        List<String> advice = new ArrayList<>();
        passesTrial(from, input, Mode.DECLARED_ONLY, trial -> advice.addAll(trial.problems));
        String correction = from.isDescribedBy(input, to)
                ? ""
                : "If " + input.name + " is meant as its copy, give it exactly those fields. Otherwise: ";
        return incompatible(
                "It is not determined whether " + from.describe() + " needs the function from " + input.name + ". "
                        + correction
                        + (advice.isEmpty() ? DeclarationAdvice.directFunction(from, to) : String.join(". ", advice)),
                "You can also run `coracle entities migrate` with the previous version first");
    }

    private Step inferredStep(SchemaTypeNode from, SchemaTypeNode to, @Nullable SchemaTypeNode owner, String place) {
        MigrationInference inference = inference(from, to);
        inference.candidates().ifPresent(candidates -> ambiguities.candidates.put(from.name, candidates));
        Selection selection = inference.select(
                migration -> isRecordedFor(from, migration),
                ConversionFacts.NO_FUNCTION.equals(facts.functions().get(from.name)));
        if (!selection.isDetermined() || new MigrationSelector(from, to, migrations).hasRival(selection)) {
            return undetermined(from, to, selection);
        }
        if (inference.skipsCycle(selection.path())) {
            ambiguities.skippedCycles.add(DeclarationAdvice.cycle(from));
        }
        if (!selection.path().isEmpty()) {
            SchemaTypeNode input = selection.path().get(0).input();
            ambiguities.noteIfAmbiguous(from, to, input);
            if (input.hasFunctionUnknownTo(from) && inference(from, input).mayPrecedeFunction()) {
                ambiguities.possiblyOlder.add(DeclarationAdvice.beforeOrAfterFunction(from, to));
            }
            return migrate(from, to, selection.path());
        }
        if (inference.mayPrecedeFunction()) {
            ambiguities.possiblyOlder.add(DeclarationAdvice.beforeOrAfterFunction(from, to));
        }
        isComplete &= !to.hasFunctionUnknownTo(from);
        if (!to.isRevised() && isOutdated(from, to)) {
            passesTrial(from, to, mode, trial -> problems.addAll(trial.problems));
            return migratedByNewerVersion(place);
        }
        ambiguities.noteIfPossiblyNewer(from, to);
        return byName(from, to, owner, place);
    }

    private MigrationInference inference(SchemaTypeNode from, SchemaTypeNode to) {
        return new MigrationInference(
                from, to, migrations, (written, input) -> fits(written, input, Mode.DECLARED_ONLY));
    }

    private boolean isRecordedFor(SchemaTypeNode from, ValueMigration migration) {
        return facts.functions().containsKey(from.name)
                && migration.key().equals(facts.functions().get(from.name))
                && passesTrial(
                        from,
                        migration.input(),
                        mode,
                        trial -> trial.problems.isEmpty() && trial.assumedRenames.isEmpty());
    }

    /** Returns true if a function has replaced the reader's type. A version that has deleted the function would fit. */
    private boolean isOutdated(SchemaTypeNode from, SchemaTypeNode to) {
        return (facts.outdatedTypes().contains(to.name) && !(to.isScalar() && from.name.equals(to.name)))
                || (from.hasFunctionUnknownTo(to)
                        && from.kind.equals(to.kind)
                        && (from.isMigratedFrom(to) || !fits(from, to, mode)));
    }

    private Step migratedByNewerVersion(String place) {
        return incompatible(
                place + " was migrated by a newer version",
                "Deploy that version again, or declare the changes that were made after it. To reuse a name that a"
                        + " function has removed, first deploy without the function, and run `coracle entities migrate`");
    }

    /** Converts a type without a function. Its nested types may still have functions. */
    private Step byName(SchemaTypeNode from, SchemaTypeNode to, @Nullable SchemaTypeNode owner, String place) {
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
            problems.add(change + ". " + DeclarationAdvice.migrate(from, to, owner));
            Step element = step(from.fields.get(0).type(), to, owner, place);
            return value -> element.apply(value instanceof List<?> list && !list.isEmpty() ? list.get(0) : null);
        }
        if (from.isScalar()
                && to.isScalar()
                && (NumberConversion.widens(from, to) || NumberConversion.widens(to, from))) {
            isPositional &= from.kind.equals(to.kind);
            if (!NumberConversion.widens(from, to) || (to.isPrimitive() && !from.isPrimitive())) {
                problems.add(change + ". " + DeclarationAdvice.migrate(from, to, owner));
            }
            return value -> value != null
                    ? NumberConversion.convert(value, from, to)
                    : to.isPrimitive() ? fail(place + " is null, which the type " + to + " cannot hold") : null;
        }
        if (!from.kind.equals(to.kind)) {
            return incompatible(change, DeclarationAdvice.migrate(from, to, owner));
        }
        if (from.revision > to.revision) {
            laterRevisions.add(DeclarationAdvice.otherRevision(from, to));
        }
        if (from.revision != to.revision) {
            return incompatible(
                    DeclarationAdvice.otherRevision(from, to), "A revision changes only together with a new function");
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
        // Equal strings, numbers or constants mean the same, whereas each record may stand for a payment or an item.
        SchemaTypeNode written = from.fields.get(0).type();
        boolean keepsDistinct = to.kind.equals("Set")
                && mode != Mode.LENIENT
                && !written.isScalar()
                && !written.kind.equals(SchemaTypeNode.ENUM);
        changesMapClass |= parts.size() == 2 && !from.name.equals(to.name);
        return value -> {
            List<@Nullable Object> converted = new ArrayList<>();
            for (Object element : (List<?>) value) {
                converted.add(parts.get(converted.size() % parts.size()).apply(element));
            }
            if (parts.size() == 2) {
                requireDistinctKeys(converted, to, place);
            } else if (keepsDistinct && new HashSet<>(converted).size() < new HashSet<>((List<?>) value).size()) {
                fail(
                        "two elements of " + place
                                + " become equal. Merge or distinguish them in a migrate function for the record that contains the set");
            }
            return converted;
        };
    }

    private static void requireDistinctKeys(List<@Nullable Object> keysAndValues, SchemaTypeNode map, String place) {
        boolean isSorted = !map.name.equals(map.kind);
        Set<@Nullable Object> keys = new HashSet<>();
        for (int i = 0; i < keysAndValues.size(); i += 2) {
            Object key = keysAndValues.get(i);
            if (!keys.add(isSorted && key instanceof BigDecimal number ? number.stripTrailingZeros() : key)) {
                fail("two keys of " + place + " convert to " + key
                        + ". Merge their values in a migrate function for the record that contains the map");
            }
        }
    }

    /** Returns the value of a field that the written type lacks: the default of the type with which it was added. */
    private Step addedField(SchemaTypeNode from, Field target) {
        SchemaTypeNode type = target.type();
        int namesake = writer.typesNamed(from.name).indexOf(from);
        String prefix = from.name + (namesake > 0 ? "#" + namesake : "") + ".";
        String place = prefix + target.name();
        String original = Stream.concat(Stream.of(target.name()), target.formerNames().stream())
                .map(name -> facts.addedFields().get(prefix + name))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse("");
        SchemaTypeNode first = original.equals(type.withoutOptional().kind)
                ? type.withoutOptional()
                : new SchemaTypeNode(original, original);
        if (type.isPrimitive() || (type.defaultValue() != null && !type.kind.equals(SchemaTypeNode.OPTIONAL))) {
            addedFields.put(place, type.isPrimitive() ? type.name : type.kind);
        } else if (first.defaultValue() != null) {
            SchemaToSchemaValueConverter widening = new SchemaToSchemaValueConverter(first, type, mode, migrations);
            if (widening.problems.isEmpty()) {
                isPositional = false;
                addedFields.put(place, original);
                return absent -> widening.root.apply(first.defaultValue());
            }
        }
        return absent -> type.defaultValue();
    }

    private void noteTarget(SchemaTypeNode from, SchemaTypeNode to, Field source, Field target) {
        targets.computeIfAbsent(List.of(from, to), pair -> new HashMap<>()).put(source.name(), target);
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
                getters.add(addedField(from, target)::apply);
            } else {
                noteTarget(from, to, source, target);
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

    /** Returns the assumed renames that are not among those that a shard has accepted. */
    public Stream<ReplacedField> renamesOtherThan(Collection<ReplacedField> accepted) {
        return assumedRenames.values().stream().filter(field -> !field.isAmong(accepted));
    }

    /** Returns, for each field of the target type, the matching field of the source type, or null if there is none. */
    private List<@Nullable Field> matchFields(SchemaTypeNode from, SchemaTypeNode to) {
        List<@Nullable Field> sources = new ArrayList<>();
        to.fields.forEach(target -> sources.add(from.field(target.name())));
        for (int i = 0; i < sources.size(); i++) {
            Field target = to.fields.get(i);
            for (Field source : from.fields) {
                if (sources.get(i) == null && !sources.contains(source) && matches(from, source, to, target)) {
                    sources.set(i, source);
                }
            }
        }
        for (int i = 0; i < Math.min(sources.size(), from.fields.size()); i++) {
            Field source = from.fields.get(i);
            Field target = to.fields.get(i);
            if (sources.get(i) == null
                    && !sources.contains(source)
                    && !source.isRemoved()
                    && !to.droppedFields.contains(source.name())
                    && !from.droppedFields.contains(target.name())) {
                ReplacedField replaced = new ReplacedField(from.name, source.name(), to.name, target.name());
                replacedFields.add(replaced);
                if (mode != Mode.DECLARED_ONLY
                        && passesTrial(
                                source.type(),
                                target.type(),
                                Mode.STRICT,
                                trial -> trial.hasSameEncoding(source, target))) {
                    sources.set(i, source);
                    assumedRenames.put(from.name + "." + source.name(), replaced);
                }
            }
        }
        return sources;
    }

    /** The reader's declarations take precedence over the writer's, whose former names the reader may have reused. */
    private boolean matches(SchemaTypeNode from, Field source, SchemaTypeNode to, Field target) {
        if (target.formerNames().contains(source.name())) {
            declarations.add(from.kind.equals(SchemaTypeNode.SEALED) ? source.name() : from.name + "." + source.name());
            return true;
        }
        return source.matches(target)
                && !to.droppedFields.contains(source.name())
                && to.fields.stream().noneMatch(other -> other.formerNames().contains(source.name()));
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
            String newName = replacedFields.stream()
                    .filter(each -> each.formerType().equals(from.name)
                            && each.formerName().equals(field.name()))
                    .map(ReplacedField::name)
                    .findFirst()
                    .orElse("NEW_NAME");
            problems.add(DeclarationAdvice.removedField(to.name, field.name(), newName));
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
                if (target == null && matches(from, source, to, other)) {
                    target = other;
                    isPositional = false;
                }
            }
            if (target == null) {
                options.put(source.name(), removedOption(source, from, to));
            } else {
                noteTarget(from, to, source, target);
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
        String name = source.name();
        ValueMigration migration = migrations.stream()
                .filter(function -> function.inputNames().contains(name) && function.produces(to))
                .min(Comparator.comparingInt(function -> function.inputNames().indexOf(name)))
                .orElse(null);
        if (migration != null) {
            removedSubtypes.put(source.type(), migration.input());
            return applying(source.type(), step(source.type(), migration.input(), null, name), List.of(migration));
        }
        if (!source.isRemoved()) {
            problems.add(DeclarationAdvice.removedOption(name, from, to));
        }
        return value -> fail(to.name + " has no " + name + " in this version");
    }

    private Step migrate(SchemaTypeNode from, SchemaTypeNode to, List<ValueMigration> path) {
        SchemaTypeNode input = path.get(0).input();
        if (from.isDescribedBy(input, to)) {
            exactInputs.add(from.name);
        }
        paths.put(List.of(from, to), path);
        functions.putIfAbsent(from.name, path.get(0).key());
        return applying(from, byName(from, input, null, from.name), path);
    }

    private Step applying(SchemaTypeNode from, Step toInput, List<ValueMigration> path) {
        isPositional = false;
        declarations.add(from.name);
        return skippingNull(value -> {
            Object converted = toInput.apply(value);
            for (ValueMigration migration : path) {
                converted = migration.apply(Objects.requireNonNull(converted));
            }
            return converted;
        });
    }

    private boolean hasSameEncoding(Field source, Field target) {
        step(source.type(), target.type(), null, target.name());
        return isPositional;
    }

    private boolean fits(SchemaTypeNode from, SchemaTypeNode to, Mode trialMode) {
        return passesTrial(from, to, trialMode, trial -> trial.problems.isEmpty());
    }

    /** Tests a separate conversion of two types by name, which leaves this conversion unchanged. */
    private boolean passesTrial(
            SchemaTypeNode from, SchemaTypeNode to, Mode trialMode, Predicate<SchemaToSchemaValueConverter> test) {
        if (!trials.add(List.of(from, to))) {
            return true;
        }
        var trial = new SchemaToSchemaValueConverter(from, to, trialMode, migrations, facts, trials);
        trial.ambiguities.candidates.forEach(ambiguities.candidates::putIfAbsent);
        boolean passes = test.test(trial);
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
}
