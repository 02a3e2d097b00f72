package dev.coracle.entities.internal.schema;

import dev.coracle.Codec;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The last lines of a {@link SchemaTextFile}, which contain the history that a shard would have after running each
 * checked version. A line has a keyword, a role, and a {@link Line} in Base64. Earlier releases take it for a comment.
 */
final class SchemaFileHistory {
    static final String EARLIER = "#earlier ";
    static final String RETIREMENT_ADVICE = "Once `coracle entities migrate` reports in every cluster that the"
            + " declarations can be deleted, and you need no older backup or export file, delete the lines of the"
            + " schema file that begin with #earlier";

    static final String CURRENT = "#current ";
    private static final Codec<Line> CODEC = Codec.records(Line.class);

    private record Line(Entry entry, byte[] schema, Map<String, String> tables) {}

    private SchemaFileHistory() {}

    /** Returns the lines for a history, or the empty string if they would add nothing to the file's plain text. */
    static String print(RecordedSchemas recorded) {
        List<SchemaVersion.Role> roles = recorded.own.roles(recorded::storedName);
        StringBuilder text = new StringBuilder("# " + RETIREMENT_ADVICE + ".\n");
        boolean isNeeded = false;
        for (Entry entry :
                recorded.history.entries().stream().filter(Entry::isLive).toList()) {
            ValueSchema schema = recorded.schemaOf(entry);
            boolean isCurrent =
                    roles.stream().anyMatch(role -> role.name().equals(entry.role()) && role.schema().id == schema.id);
            isNeeded |= !isCurrent || !Arrays.equals(schema.bytes, schema.shape);
            SchemaNotes notes = new SchemaNotes(entry.notes());
            isNeeded |= !notes.formerLayouts.isEmpty() || !notes.reservedFunctions.isEmpty();
            Map<String, String> tables = new TreeMap<>(recorded.history.tables());
            tables.values().removeIf(stored -> !stored.equals(RecordedSchemas.tableOf(entry.role())));
            text.append(isCurrent ? CURRENT : EARLIER)
                    .append(entry.role())
                    .append(' ')
                    .append(Base64.getEncoder().encodeToString(CODEC.encode(new Line(entry, schema.bytes, tables))))
                    .append('\n');
        }
        return isNeeded ? text.toString() : "";
    }

    /** Returns the history in a file's text, or {@code plain} if the file has none. Throws if a line is corrupt. */
    static RecordedSchemas parse(String text, RecordedSchemas plain) {
        List<Entry> entries = new ArrayList<>();
        Map<Long, ValueSchema> schemas = new HashMap<>();
        Map<String, String> tables = new HashMap<>();
        for (String each : text.lines().map(String::strip).toList()) {
            if (each.startsWith(EARLIER) || each.startsWith(CURRENT)) {
                Line line = CODEC.decode(Base64.getDecoder().decode(each.substring(each.lastIndexOf(' ') + 1)));
                ValueSchema schema = ValueSchema.decode(line.schema);
                Entry entry = line.entry;
                if (schema.id != entry.schemaId() || !each.contains(" " + entry.role() + " ")) {
                    throw new IllegalArgumentException("it does not match its role or ID");
                }
                entries.add(new Entry(
                        entry.role(),
                        schema.id,
                        false,
                        true,
                        List.copyOf(entry.declarations()),
                        new SchemaNotes(entry.notes()).encode()));
                schemas.put(schema.id, schema);
                tables.putAll(Map.copyOf(line.tables));
            }
        }
        return entries.isEmpty()
                ? plain
                : new RecordedSchemas(
                        plain.own, new SchemaHistory(0, true, entries, List.of(), List.of(), tables), schemas);
    }
}
