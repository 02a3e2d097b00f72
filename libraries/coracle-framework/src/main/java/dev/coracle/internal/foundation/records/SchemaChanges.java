package dev.coracle.internal.foundation.records;

import dev.coracle.internal.foundation.bytes.Checksums;
import dev.coracle.internal.foundation.records.SchemaCompatibilityChecker.Change;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The incompatible changes from a writer's schema to a reader's.
 *
 * <p>The ID that {@code acceptCodecShape} takes is a checksum of the changes, and not of a schema. A setting that stays
 * in place therefore accepts no later change. A rename has the same ID in both directions.
 */
public record SchemaChanges(List<Change> list) {
    public static SchemaChanges of(CodecSchema writer, CodecSchema reader) {
        return new SchemaChanges(SchemaCompatibilityChecker.forbidden(writer, reader));
    }

    /**
     * Returns the IDs in a value of {@code acceptCodecShape}.
     *
     * @throws IllegalArgumentException if the value is not a comma-separated list of IDs
     */
    public static Set<String> parseIds(@Nullable String setting) {
        if (setting == null) {
            return Set.of();
        }
        if (!setting.matches("shape-[0-9a-f]{8}(, ?shape-[0-9a-f]{8})*")) {
            throw new IllegalArgumentException("acceptCodecShape: \"" + setting
                    + "\" must be the id that the error names, such as shape-1a2b3c4d");
        }
        return new TreeSet<>(List.of(setting.split(", ?")));
    }

    public static Set<String> union(Set<String> ids, Set<String> others) {
        Set<String> all = new TreeSet<>(ids);
        all.addAll(others);
        return all;
    }

    public SchemaChanges plus(SchemaChanges others) {
        return new SchemaChanges(
                Stream.concat(list.stream(), others.list.stream()).distinct().toList());
    }

    public boolean isEmpty() {
        return list.isEmpty();
    }

    /**
     * Returns the changes that could make a value be misread. Subtypes and constants are encoded by name, so an unknown
     * one merely fails to decode.
     */
    public SchemaChanges misreading() {
        return new SchemaChanges(list.stream()
                .filter(change -> change.kind() != Change.Kind.ALTERNATIVES)
                .toList());
    }

    /** Returns the changes that the given IDs do not accept, either one by one or as a whole. */
    public SchemaChanges without(Set<String> accepted) {
        List<Change> rest = list.stream()
                .filter(change -> !accepted.contains(idOf(List.of(change))))
                .toList();
        return new SchemaChanges(accepted.contains(idOf(list)) || accepted.contains(idOf(rest)) ? List.of() : rest);
    }

    /** Returns the ID of each change. */
    public Set<String> ids() {
        return list.stream().map(change -> idOf(List.of(change))).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the ID of each rename. */
    public Set<String> renameIds() {
        return new SchemaChanges(list.stream()
                        .filter(change -> change.kind() == Change.Kind.RENAMED)
                        .toList())
                .ids();
    }

    public String text() {
        return list.stream().map(Change::text).collect(Collectors.joining("; "));
    }

    /**
     * Returns the message of a refusal.
     *
     * @param data the data that would be misread
     * @param setting the user's name for {@code acceptCodecShape}
     * @param given the IDs that the setting already has, which the suggested value repeats
     */
    public String refusal(String data, String setting, Set<String> given) {
        return "the types of Codec.records have changed, so that " + data + " would be misread: " + text()
                + ". Undo this, and add new fields only at the end of a record. If fields were only renamed, or if no"
                + " stored or sent value is affected, try again with " + setting + " set to "
                + given.stream().sorted().map(id -> id + ",").collect(Collectors.joining()) + idOf(list);
    }

    private static String idOf(List<Change> changes) {
        String keys = changes.stream().map(Change::key).distinct().sorted().collect(Collectors.joining("\n"));
        return "shape-" + HexFormat.of().toHexDigits(Checksums.of(keys.getBytes(StandardCharsets.UTF_8)));
    }
}
