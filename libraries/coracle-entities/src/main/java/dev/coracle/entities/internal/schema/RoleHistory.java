package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.ConversionConsistencyCheck;
import dev.coracle.entities.internal.conversion.ConversionFacts;
import dev.coracle.entities.internal.conversion.FunctionInputField;
import dev.coracle.entities.internal.conversion.MergedTypesCheck;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.TypeLayout;
import dev.coracle.entities.internal.conversion.ValueMigration;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The recorded schemas of one role, such as the state, as the running version sees them. Applies their
 * {@link SchemaNotes} to conversions, and derives the notes that the running version records. Immutable.
 */
final class RoleHistory {
    private final List<Entry> entries;
    private final Function<Entry, ValueSchema> schemas;
    private final VersionedCodec codec;
    final long ownId;
    private final Mode mode;
    private final boolean hasLedBefore;

    /** The schema of the shard's most recent leader. */
    final @Nullable Entry previous;

    /** The functions that the running version applies to the previous schema. */
    private final Map<String, String> newFunctions = new HashMap<>();

    /** The notes of the running version's schema. A new schema starts with those of the previous schema. */
    private final SchemaNotes own;

    private final boolean isNewSchema;
    private final int ownGeneration;

    /**
     * Creates the history of a role.
     *
     * @param ownId the ID of the running version's schema, or 0 if that version writes no such values
     * @param hasLedBefore whether the running version has already led the shard
     */
    RoleHistory(
            List<Entry> entries,
            Function<Entry, ValueSchema> schemas,
            VersionedCodec codec,
            long ownId,
            Mode mode,
            boolean hasLedBefore) {
        this.entries = entries;
        this.schemas = schemas;
        this.codec = codec;
        this.ownId = ownId;
        this.mode = mode;
        this.hasLedBefore = hasLedBefore;
        previous = entries.stream()
                .filter(Entry::isLive)
                .reduce((first, second) -> second)
                .orElse(null);
        Entry known = find(ownId);
        SchemaNotes inherited = new SchemaNotes(previous == null ? List.of() : previous.notes());
        if (previous != null && previous.schemaId() != ownId) {
            ConversionFacts facts = new ConversionFacts(inherited.functions, Map.of(), Set.of());
            newFunctions.putAll(codec.conversionFrom(
                            schemas.apply(previous), mode, facts, codec.functionsFor(previous, schemas.apply(previous)))
                    .functions);
            inherited.replacedIn.keySet().removeAll(newFunctions.keySet());
            // A retired schema can return with a new meaning, for example when declarations are deleted.
            if (known != null
                    && !known.isLive()
                    && ((!hasLedBefore && !newFunctions.isEmpty())
                            || schemas.apply(known).type.hasSameStructure(schemas.apply(previous).type))) {
                known = null;
            }
        }
        isNewSchema = known == null;
        own = known == null ? inherited : new SchemaNotes(known.notes());
        ownGeneration = nextGeneration();
    }

    /** Returns the entry of a schema with which values are or were stored, or null. */
    @Nullable
    Entry find(long schemaId) {
        return entries.stream()
                .filter(entry -> entry.schemaId() == schemaId
                        && (entry.isLive()
                                || !entry.isUntagged()
                                || !entry.declarations().isEmpty()))
                .max(Comparator.comparing(Entry::isLive)
                        .thenComparing(entry -> !entry.isUntagged())
                        .thenComparingInt(entry -> entry.isLive() ? 0 : entries.indexOf(entry)))
                .orElse(null);
    }

    SchemaToSchemaValueConverter conversionOf(Entry entry) {
        return conversionOf(entry, mode);
    }

    SchemaToSchemaValueConverter conversionOf(Entry entry, Mode readMode) {
        if (entry.schemaId() == ownId) {
            return codec.conversionFrom(schemas.apply(entry), readMode);
        }
        SchemaNotes notes = new SchemaNotes(entry.notes());
        Map<String, String> functions = new HashMap<>();
        if (entry.isLive() && previous != null) {
            if (notes.generation <= new SchemaNotes(previous.notes()).generation) {
                if (notes.generation > 0 && !isPrevious(entry)) {
                    schemas.apply(entry).type.reachableTypes().stream()
                            .filter(SchemaTypeNode::hasFunctions)
                            .forEach(type -> functions.put(type.name, ConversionFacts.NO_FUNCTION));
                }
                functions.putAll(newFunctions);
                functions.keySet().removeAll(entry.declarations());
            }
            functions.putAll(notes.functions);
            addUnrecordedFunctions(entry, functions);
        } else {
            functions.putAll(notes.functions);
            functions.keySet().retainAll(entry.declarations());
        }
        // A version's functions are only for the schemas that existed when that version first led the shard.
        // Removing a subtype starts no generation, because a value's own name shows whether it needs that function.
        boolean hasPassedFunctions = hasLedBefore && entry.isLive() && !isNewSchema && notes.hasPassedFunctionsOf(own);
        return codec.conversionFrom(
                schemas.apply(entry),
                readMode,
                new ConversionFacts(
                        functions, notes.addedFields, ownId == 0 ? Set.of() : own.typesReplacedBy(notes.generation)),
                codec.functionsFor(entry, schemas.apply(entry)).stream()
                        .filter(function -> !hasPassedFunctions
                                || function.isForRemovedSubtype()
                                || function.target().type.isRevised())
                        .toList());
    }

    SchemaToSchemaValueConverter conversionWithoutHistory(Entry entry) {
        return codec.conversionFrom(schemas.apply(entry), mode);
    }

    /** Adds the first functions that a leader without notes has applied, where a type fits several. */
    private void addUnrecordedFunctions(Entry entry, Map<String, String> functions) {
        ValueSchema schema = schemas.apply(entry);
        ConversionFacts facts = new ConversionFacts(Map.copyOf(functions), Map.of(), Set.of());
        var conversion = codec.conversionFrom(schema, mode, facts, codec.functionsFor(entry, schema));
        conversion.ambiguities.candidates.forEach((type, candidates) -> {
            if (entry.declarations().contains(type) && !functions.containsKey(type)) {
                functions.put(
                        type,
                        candidates.earliestIn(entries.stream()
                                .filter(Entry::isLive)
                                .map(schemas)
                                .toList()));
                // An enclosing record fits its candidates only once its nested types are settled.
                addUnrecordedFunctions(entry, functions);
            }
        });
    }

    /**
     * Describes how the running version would read a live schema differently from earlier versions.
     *
     * @param declared the declarations that the running version uses for the schema
     */
    List<String> inconsistenciesOf(Entry entry, Set<String> declared) {
        boolean isComparable = conversionOf(entry).problems.isEmpty();
        return inconsistenciesOf(entry, previous != null && isComparable ? previous : entry, declared, true);
    }

    /**
     * Describes how the running version would read a schema differently from the version of {@code reader}.
     *
     * @param isChecked whether each deployment so far had to read the schema consistently
     */
    List<String> inconsistenciesOf(Entry entry, Entry reader, Set<String> declared, boolean isChecked) {
        List<String> problems = new ArrayList<>();
        Set<String> satisfied = new HashSet<>(declared);
        if (!entry.equals(reader)) {
            ConversionConsistencyCheck check = compareWith(reader, entry, new SchemaNotes(entry.notes()));
            problems.addAll(check.problems);
            satisfied.addAll(check.restoredNames);
        }
        problems.addAll(deletedDeclarationsOf(entry, satisfied, isChecked));
        problems.addAll(changedInputsOf(entry));
        conversionOf(entry)
                .renamesOtherThan(SchemaNotes.renamesOf(entries))
                .forEach(field -> problems.add(field.problem()));
        return problems;
    }

    /** Describes the fields of a schema that a deployed function would no longer receive in the same way. */
    private List<String> changedInputsOf(Entry entry) {
        return changedInputsOf(entry, new SchemaNotes(entry.notes()).inputFields);
    }

    private List<String> changedInputsOf(Entry entry, Set<FunctionInputField> fields) {
        return fields.isEmpty() || !conversionOf(entry).problems.isEmpty()
                ? List.of()
                : FunctionInputField.changes(fields, conversionOf(entry));
    }

    /** Describes only the changed inputs that still have a declaration. A retired schema needs none. */
    List<String> redeclaredInputsOf(Entry entry) {
        Set<FunctionInputField> fields = new SchemaNotes(entry.notes()).inputFields;
        fields.removeIf(field -> !conversionOf(entry).declarations.contains(field.type() + "." + field.name()));
        return changedInputsOf(entry, fields);
    }

    /** Describes the types for which a new cluster would select another direct function than the recorded one. */
    List<String> misorderedFunctionsOf(Entry entry) {
        SchemaToSchemaValueConverter recorded = conversionOf(entry);
        SchemaToSchemaValueConverter inferred = conversionWithoutHistory(entry);
        List<String> problems = new ArrayList<>();
        for (String type : recorded.functions.keySet()) {
            List<ValueMigration> right = recorded.functionsOf(type);
            List<ValueMigration> wrong = inferred.functionsOf(type);
            if (!right.containsAll(wrong) && !wrong.containsAll(right) && !inferred.exactInputs.contains(type)) {
                problems.add("The " + type + " in an older backup or export file would pass the wrong function. Declare"
                        + " the function from " + right.get(0).input().name + " before the one from "
                        + wrong.get(0).input().name);
            }
        }
        return problems;
    }

    /** Describes the declarations that earlier versions used for a schema, and that the running version lacks. */
    private List<String> deletedDeclarationsOf(Entry entry, Set<String> declared, boolean isChecked) {
        SchemaToSchemaValueConverter conversion = conversionOf(entry);
        SchemaNotes notes = new SchemaNotes(entry.notes());
        List<String> problems = new ArrayList<>();
        Set<String> satisfied = new HashSet<>(declared);
        for (SchemaTypeNode type : schemas.apply(entry).type.reachableTypes()) {
            String function = notes.functions.get(type.name);
            if (!conversion.convertedTypes.contains(type.name) && conversion.problems.isEmpty()) {
                // The type occurs only in dropped fields.
                satisfied.add(type.name);
            } else if (!isChecked && usesLaterFunction(conversion, notes, type.name)) {
                problems.add(SchemaChangeCheck.deleted("migrate declaration for " + type.describe()));
            } else if (function != null
                    && (entry.declarations().contains(type.name)
                            || isNewerThanPrevious(notes)
                            || (!isChecked
                                    && notes.typesReplacedBy(own.generation).contains(type.name)))
                    && !function.equals(conversion.functions.get(type.name))
                    && !conversion.exactInputs.contains(type.name)) {
                problems.add(SchemaChangeCheck.deleted("migrate declaration for " + type.describe()));
                satisfied.add(type.name);
            }
        }
        // A function for a whole type replaces the declarations for that type's fields.
        for (String needed : entry.declarations()) {
            String type = needed.replaceFirst("\\..*", "");
            if (satisfied.contains(type)
                    && !conversion.assumedRenames.containsKey(needed)
                    && (isChecked
                            || conversion.exactInputs.contains(type)
                            || !conversion.functions.containsKey(type))) {
                satisfied.add(needed);
            }
        }
        problems.addAll(SchemaChangeCheck.deletedDeclarations(entry, satisfied));
        return problems;
    }

    /** Returns true if a type would pass the same functions as a later one, which has returned to its layout. */
    private boolean usesLaterFunction(SchemaToSchemaValueConverter conversion, SchemaNotes notes, String type) {
        List<ValueMigration> functions = conversion.functionsOf(type);
        return !functions.isEmpty()
                && entries.stream()
                        .filter(later -> notes.typesReplacedBy(new SchemaNotes(later.notes()).generation)
                                .contains(type))
                        // If a schema already has the function's result, its other fields have merely kept the type.
                        .filter(later -> !functions.get(0).hasRevisedResultIn(schemas.apply(later)))
                        .map(this::conversionOf)
                        .anyMatch(later -> later.exactInputs.contains(type)
                                && later.functionsOf(type).equals(functions));
    }

    private boolean isNewerThanPrevious(SchemaNotes notes) {
        return previous != null && notes.generation > new SchemaNotes(previous.notes()).generation;
    }

    private ConversionConsistencyCheck compareWith(Entry last, Entry entry, SchemaNotes notes) {
        Set<String> outdated = new SchemaNotes(last.notes()).typesReplacedBy(notes.generation);
        return new ConversionConsistencyCheck(conversionOf(last), conversionOf(entry), (stored, later) -> {
            if (stored.isRevised() || later.isRevised()) {
                return stored.revision() != later.revision();
            }
            boolean isConverted = entry.declarations().contains(stored.name);
            if (later.isScalar() || stored.isScalar()) {
                return !stored.name.equals(later.name)
                        && ((isConverted && !later.isPrimitive()) || outdated.contains(later.name));
            }
            // The history of a level 9 leader has no notes, so the schemas' own lists of functions count too.
            return (isConverted && later.hasFunctions() && notes.functions.containsKey(stored.name))
                    || (isConverted && later.hasFunctionUnknownTo(stored))
                    || (outdated.contains(later.name) && stored.hasFunctions())
                    || stored.isMigratedFrom(later);
        });
    }

    /** Returns true if the running version converts the previous schema with a function that returns the given type. */
    boolean addsFunctionFor(SchemaTypeNode type) {
        return previous != null && conversionOf(previous).hasFunctionFor(type);
    }

    /** Returns true if this role contains a type, and the previous schema has other positions for that type's fields. */
    boolean movesFieldsOf(SchemaTypeNode type) {
        List<SchemaTypeNode> former =
                previous == null ? List.of() : schemas.apply(previous).type.typesNamed(type.name);
        return !former.isEmpty()
                && codec.schema.type.typesNamed(type.name).stream().anyMatch(type::hasSameStructure)
                && former.stream()
                        .noneMatch(each ->
                                new SchemaToSchemaValueConverter(each, type, Mode.STRICT, List.of()).isPositional());
    }

    /** Describes the types that the running version returns to a layout from before one of their functions. */
    List<String> newCycles() {
        if (previous == null) {
            return List.of();
        }
        Set<TypeLayout> former = new SchemaNotes(previous.notes()).formerLayouts;
        return TypeLayout.cycles(former, schemas.apply(previous), codec.schema);
    }

    void addTo(MergedTypesCheck check) {
        for (Entry entry : entries) {
            if (isPrevious(entry)) {
                check.add(conversionOf(entry), entry.declarations());
            } else if (entry.isLive()) {
                check.addOlder(conversionOf(entry));
            }
        }
    }

    /** Describes the new functions that seem to be meant for the previous schema, but have no new revision. */
    Set<String> forgottenRevisions() {
        return previous == null ? Set.of() : conversionOf(previous).ambiguities.forgottenRevisions;
    }

    boolean hasAddedFunction() {
        return ownGeneration > 0;
    }

    boolean isPrevious(Entry entry) {
        return entry.equals(previous);
    }

    /** Returns the notes to record for the running version's schema. */
    List<String> ownNotes() {
        SchemaNotes notes = new SchemaNotes(isNewSchema ? List.of() : own.encode());
        notes.generation = ownGeneration;
        notes.readers.clear();
        notes.unknownFields.clear();
        addNotesOfCurrentSchema(notes);
        return notes.encode();
    }

    private void addNotesOfCurrentSchema(SchemaNotes notes) {
        notes.reservedFunctions.clear();
        notes.reservedFunctions.addAll(codec.reservedFunctionKeys());
        for (Entry entry : entries) {
            if (!entry.isUntagged()) {
                notes.formerLayouts.addAll(new SchemaNotes(entry.notes()).formerLayouts);
                notes.formerLayouts.addAll(TypeLayout.allIn(schemas.apply(entry)));
            }
        }
        TypeLayout.allIn(codec.schema).forEach(notes.formerLayouts::remove);
    }

    /** Returns the notes to record for another schema than the running version's. */
    List<String> notesOf(Entry entry) {
        SchemaNotes notes = new SchemaNotes(entry.notes());
        SchemaToSchemaValueConverter conversion = conversionOf(entry);
        if (notes.generation < ownGeneration) {
            Map<String, String> functions = new HashMap<>(conversion.functions);
            if (!entry.isLive()) {
                // The running version may be unable to convert a retired schema, which needs the new functions all the
                // same.
                if (!isNewerThanPrevious(notes)) {
                    newFunctions.forEach(functions::putIfAbsent);
                }
                functions.forEach(notes.functions::putIfAbsent);
            }
            functions.keySet().forEach(type -> notes.replacedIn.putIfAbsent(type, ownGeneration));
        }
        notes.unknownFields.clear();
        if (entry.isLive()) {
            notes.unknownFields.addAll(conversion.unknownFields);
            notes.functions.putAll(conversion.functions);
            if (conversion.problems.isEmpty()) {
                notes.renames.addAll(conversion.assumedRenames.values());
            }
        }
        if (conversion.problems.isEmpty()) {
            notes.addedFields.putAll(conversion.addedFields);
        }
        if (conversion.problems.isEmpty() && changedInputsOf(entry).isEmpty()) {
            Set<FunctionInputField> inputFields =
                    FunctionInputField.allIn(conversion).keySet();
            notes.inputFields.removeIf(field -> inputFields.stream().anyMatch(field::hasSameSource));
            notes.inputFields.addAll(inputFields);
        }
        if (entry.schemaId() == ownId && !entry.isUntagged()) {
            addNotesOfCurrentSchema(notes);
        } else {
            notes.formerLayouts.clear();
        }
        if (mode == Mode.LENIENT) {
            notes.formerFields.addAll(conversion.assumedRenames.keySet());
            conversion.declarations.stream().filter(name -> name.contains(".")).forEach(notes.formerFields::add);
        }
        return notes.encode();
    }

    Set<String> unknownFieldsOf(ValueSchema schema) {
        return codec.conversionFrom(schema, mode).unknownFields;
    }

    private int nextGeneration() {
        boolean isRollback = hasLedBefore && !isNewSchema && !own.replacedIn.isEmpty();
        boolean addsFunction = entries.stream()
                .filter(Entry::isLive)
                .anyMatch(entry -> !new SchemaNotes(entry.notes())
                        .typesReplacedBy(own.generation)
                        .containsAll(conversionOf(entry).functions.keySet()));
        return ownId == 0 || isRollback || !addsFunction
                ? own.generation
                : 1
                        + entries.stream()
                                .mapToInt(entry -> new SchemaNotes(entry.notes()).generation)
                                .max()
                                .orElse(0);
    }
}
