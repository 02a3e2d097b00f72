package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.FunctionInputField;
import dev.coracle.entities.internal.conversion.ReplacedField;
import dev.coracle.entities.internal.conversion.TypeLayout;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The parsed {@linkplain Entry#notes notes} of a recorded schema, which say how earlier deployments read that schema.
 * Each note consists of words. Level 9 knows only the notes with one word, and ignores the others.
 */
final class SchemaNotes {
    /** A version of the application, and its schema for the same role. */
    record Reader(long schemaId, long versionId) {}

    /** The fields, as {@code Type.field}, that the current version lacks because it was rolled back. */
    final Set<String> unknownFields = new TreeSet<>();

    /** A number that a schema inherits from its predecessor, and that increases when a function is added. */
    int generation;

    /** Maps a type's name to the first generation in which a function has replaced that type. */
    final Map<String, Integer> replacedIn = new TreeMap<>();

    /** Maps a type's name to the key of the first function that converts it. */
    final Map<String, String> functions = new TreeMap<>();

    /** Maps a {@code Type.field} that the schema lacks to the type with which the field was added. */
    final Map<String, String> addedFields = new TreeMap<>();

    /** The fields that are renamed or dropped before they reach a function. */
    final Set<FunctionInputField> inputFields = new LinkedHashSet<>();

    /** The undeclared renames that the shard accepted under an earlier release. */
    final Set<ReplacedField> renames = new LinkedHashSet<>();

    /** A result's fields, as {@code Type.field}, that any later version has renamed or dropped. */
    final Set<String> formerFields = new TreeSet<>();

    /** The latest versions that have passed the {@link DeferredSchemaCheck}, oldest first. */
    final List<Reader> readers = new ArrayList<>();

    /** The layouts of the role's other schemas, including retired ones. Only the current schema lists them. */
    final Set<TypeLayout> formerLayouts = new LinkedHashSet<>();

    /** The keys of the functions that were reserved for tables while this schema was the current one. */
    final Set<String> reservedFunctions = new TreeSet<>();

    SchemaNotes(List<String> notes) {
        for (String note : notes) {
            String[] words = note.split(" ", -1);
            switch (words[0] + "/" + words.length) {
                case "generation/2" -> generation = Integer.parseInt(words[1]);
                case "replaced/3" -> replacedIn.put(words[1], Integer.valueOf(words[2]));
                case "function/3" -> functions.put(words[1], words[2]);
                case "added/3" -> addedFields.put(words[1], words[2]);
                case "renamed/5" -> renames.add(new ReplacedField(words[1], words[2], words[3], words[4]));
                case "input/5" -> inputFields.add(new FunctionInputField(words[1], words[2], words[3], words[4]));
                case "former/2" -> formerFields.add(words[1]);
                case "reserved/2" -> reservedFunctions.add(words[1]);
                case "reader/3" -> readers.add(new Reader(Long.parseLong(words[1]), Long.parseLong(words[2])));
                case "layout/4" ->
                    formerLayouts.add(new TypeLayout(
                            words[1], words[2], words[3].isEmpty() ? List.of() : List.of(words[3].split(",", -1))));
                default -> unknownFields.add(note);
            }
        }
    }

    /** Returns the undeclared renames that the notes of these schemas list. */
    static Set<ReplacedField> renamesOf(List<Entry> entries) {
        Set<ReplacedField> renames = new LinkedHashSet<>();
        entries.forEach(entry -> renames.addAll(new SchemaNotes(entry.notes()).renames));
        return renames;
    }

    /** Returns the names of the types that a function has replaced in the given generation, or before it. */
    Set<String> typesReplacedBy(int laterGeneration) {
        return replacedIn.entrySet().stream()
                .filter(type -> type.getValue() <= laterGeneration)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    boolean hasPassedFunctionsOf(SchemaNotes other) {
        return other.generation > 0
                && generation >= other.generation
                && typesReplacedBy(other.generation).isEmpty();
    }

    List<String> encode() {
        List<String> notes = new ArrayList<>(unknownFields);
        if (generation > 0) {
            notes.add("generation " + generation);
        }
        replacedIn.forEach((type, number) -> notes.add("replaced " + type + " " + number));
        functions.forEach((type, key) -> notes.add("function " + type + " " + key));
        addedFields.forEach((field, type) -> notes.add("added " + field + " " + type));
        renames.forEach(field -> notes.add(
                String.join(" ", "renamed", field.formerType(), field.formerName(), field.type(), field.name())));
        for (FunctionInputField field : inputFields) {
            notes.add(String.join(" ", "input", field.type(), field.name(), field.function(), field.target()));
        }
        formerFields.forEach(field -> notes.add("former " + field));
        reservedFunctions.forEach(key -> notes.add("reserved " + key));
        readers.forEach(reader -> notes.add("reader " + reader.schemaId + " " + reader.versionId));
        for (TypeLayout layout : formerLayouts) {
            notes.add("layout " + layout.fields() + " " + layout.order() + " " + String.join(",", layout.functions()));
        }
        return notes;
    }
}
