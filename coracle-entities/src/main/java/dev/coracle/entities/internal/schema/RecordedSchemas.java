package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A {@link SchemaHistory} together with its schemas, as one version of the application sees it. Immutable. */
public final class RecordedSchemas {
    public final SchemaVersion own;
    public final SchemaHistory history;
    public final Map<Long, ValueSchema> schemas;

    private final Map<String, ValueSchema> untagged = new HashMap<>();

    /** Maps the name of each of this version's tables to the name in the keys of its rows. */
    private final Map<String, String> storedNames = new TreeMap<>();

    public RecordedSchemas(SchemaVersion own, SchemaHistory history, Map<Long, ValueSchema> schemas) {
        this.own = own;
        this.history = history;
        this.schemas = schemas;
        history.entries().stream()
                .filter(Entry::isUntagged)
                .forEach(entry -> untagged.put(entry.role(), schemaOf(entry)));
        assignStoredNames();
    }

    static RecordedSchemas empty(SchemaVersion own) {
        return new RecordedSchemas(own, SchemaHistory.NONE, Map.of());
    }

    /**
     * Finds the rows of each table. A renamed table keeps the name in its row keys. If a later table has that name as its
     * own, the later table gets a suffix. Tables are assigned in the order in which their claims count.
     */
    private void assignStoredNames() {
        Map<String, String> known = history.tables();
        own.tables.keySet().stream()
                .filter(name -> known.containsKey(name) && !name.equals(known.get(name)))
                .forEach(name -> claim(name, known.get(name)));
        own.tables.keySet().forEach(name -> claim(name, known.get(name)));
        own.formerTables.forEach((former, name) -> claim(name, known.get(former)));
        for (String name : own.tables.keySet()) {
            for (int suffix = 0; !storedNames.containsKey(name); suffix++) {
                String stored = suffix == 0 ? name : name + "#" + suffix;
                claim(name, known.containsValue(stored) ? null : stored);
            }
        }
    }

    private void claim(String name, @Nullable String stored) {
        if (stored != null && own.tables.containsKey(name) && !storedNames.containsValue(stored)) {
            storedNames.putIfAbsent(name, stored);
        }
    }

    public boolean isEmpty() {
        return history.entries().isEmpty();
    }

    public ValueSchema schemaOf(Entry entry) {
        return Objects.requireNonNull(schemas.get(entry.schemaId()), entry.role());
    }

    /** Returns the schema of a role's untagged values, or null if none is recorded. */
    public @Nullable ValueSchema untagged(String role) {
        return untagged.get(role);
    }

    /** Returns the name in the row keys of one of this version's tables. */
    public String storedName(String table) {
        return Objects.requireNonNull(storedNames.get(table), table);
    }

    /** Returns the name of this version's table whose row keys have the given name, or null if there is none. */
    public @Nullable String tableStoredAs(String stored) {
        return storedNames.entrySet().stream()
                .filter(entry -> entry.getValue().equals(stored))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    /** Returns true if this version drops the table whose row keys have the given name. */
    public boolean dropsTable(String stored) {
        return tableStoredAs(stored) == null
                && own.formerTables.entrySet().stream()
                        .anyMatch(former -> former.getValue().isEmpty()
                                && stored.equals(history.tables().get(former.getKey())));
    }

    /** Returns the name in the row keys of the table that a role belongs to, or null for other roles. */
    static @Nullable String tableOf(String role) {
        return role.startsWith(SchemaHistory.ROW) || role.startsWith(SchemaHistory.KEY)
                ? role.substring(SchemaHistory.ROW.length())
                : null;
    }

    /** Returns the name of the task type that a role belongs to, or null for other roles. */
    static @Nullable String taskOf(String role) {
        return role.startsWith(SchemaHistory.TASK) ? role.substring(SchemaHistory.TASK.length()) : null;
    }

    /** Returns the name of the request class that a role belongs to, or null for other roles. */
    public static @Nullable String classOf(String role) {
        return role.startsWith(SchemaHistory.REQUEST) || role.startsWith(SchemaHistory.RESULT)
                ? role.substring(role.lastIndexOf(' ') + 1)
                : null;
    }

    /** Returns this version's codec for a role, or null if this version does not have the role. */
    public @Nullable VersionedCodec codecOf(String role) {
        String stored = tableOf(role);
        if (stored != null) {
            String name = tableStoredAs(stored);
            SchemaVersion.TableCodecs table = name == null ? null : own.tables.get(name);
            return table == null ? null : role.startsWith(SchemaHistory.ROW) ? table.rows() : table.keys();
        }
        String task = taskOf(role);
        if (task != null) {
            return own.inputOfTask(task);
        }
        if (role.startsWith(SchemaHistory.RESULT)) {
            SchemaVersion.RequestClass request = own.classNamed(role.substring(SchemaHistory.RESULT.length()));
            return request == null ? null : request.result();
        }
        return role.equals(SchemaHistory.STATE) ? own.state : own.requests;
    }

    /** Returns how this version reads the values of an entry, or null if this version does not have the role. */
    @Nullable
    SchemaToSchemaValueConverter conversionOf(Entry entry) {
        VersionedCodec codec = codecOf(entry.role());
        return codec == null
                ? null
                : codec.conversionFrom(
                        schemaOf(entry), entry.role().startsWith(SchemaHistory.RESULT) ? Mode.LENIENT : Mode.STRICT);
    }

    /** Returns true if this version can read and write the untagged values of an entry without a conversion. */
    boolean isPositional(String role, ValueSchema schema) {
        VersionedCodec codec = codecOf(role);
        return codec == null || codec.conversionFrom(schema, Mode.STRICT).isPositional();
    }

    /** Returns true if untagged commands and their results have the same bytes in this version's schemas. */
    public boolean hasCurrentUntaggedCommands() {
        return untagged.entrySet().stream().allMatch(role -> {
            String name = classOf(role.getKey());
            SchemaVersion.RequestClass request = name == null ? null : own.classNamed(name);
            return name == null
                    || (request != null && !request.isCommand())
                    || isPositional(role.getKey(), role.getValue());
        });
    }

    /**
     * Returns the history in which this version is the current one.
     *
     * @param isTagged whether this version writes tagged values. If not, it extends the schemas of untagged values
     */
    public RecordedSchemas withOwnVersion(boolean isTagged) {
        List<Entry> entries = new ArrayList<>(history.entries());
        Map<Long, ValueSchema> all = new HashMap<>(schemas);
        for (SchemaVersion.Role role : own.roles(this::storedName)) {
            ValueSchema before = untagged(role.name());
            // Clients of earlier releases send untagged values at any level, so those schemas are extended if possible.
            if (before == null ? !hasUntaggedFormerName(role.name()) : !isTagged || isPositional(role.name(), before)) {
                ValueSchema plain = ValueSchema.decode(role.schema().shape);
                ValueSchema after = before == null ? plain : ValueSchema.of(before.type.extendedBy(plain.type));
                boolean wasLive = entries.stream()
                        .anyMatch(entry -> entry.isUntagged() && entry.role().equals(role.name()) && entry.isLive());
                entries.removeIf(entry -> entry.isUntagged() && entry.role().equals(role.name()));
                entries.add(new Entry(role.name(), after.id, true, role.isStored() && (wasLive || !isTagged)));
                all.put(after.id, after);
            }
            if (isTagged && role.isStored()) {
                entries.removeIf(entry -> !entry.isUntagged()
                        && entry.role().equals(role.name())
                        && entry.schemaId() == role.schema().id);
                entries.add(new Entry(role.name(), role.schema().id, false, true));
                all.put(role.schema().id, role.schema());
            }
        }
        Set<Long> versions = new LinkedHashSet<>(history.versions());
        versions.add(own.id);
        Map<String, String> tables = new TreeMap<>(history.tables());
        tables.putAll(storedNames);
        RecordedSchemas next = new RecordedSchemas(
                own,
                new SchemaHistory(own.id, isTagged, entries, List.copyOf(versions), history.retiredVersions(), tables),
                all);
        return next.withEntries(entries.stream().map(next::withNeeds).toList());
    }

    /** Returns true if the role belongs to a renamed class, whose untagged values have the schema of the former name. */
    private boolean hasUntaggedFormerName(String role) {
        String name = classOf(role);
        return name != null
                && untagged.keySet().stream()
                        .map(RecordedSchemas::classOf)
                        .anyMatch(former -> former != null
                                && !former.equals(name)
                                && own.currentName(former).equals(name));
    }

    /** Returns the names of the types, fields and tables whose declarations this version uses for an entry's values. */
    Set<String> declarationsFor(Entry entry) {
        SchemaToSchemaValueConverter conversion = conversionOf(entry);
        Set<String> used = new TreeSet<>(conversion == null ? Set.of() : conversion.declarations);
        String table = tableOf(entry.role());
        if (table != null && dropsTable(table)) {
            used.add("the table " + table);
        }
        String task = taskOf(entry.role());
        if (task != null && own.isFormerTask(task)) {
            used.add("the task " + task);
        }
        String name = classOf(entry.role());
        if (name != null && !own.currentName(name).equals(name)) {
            used.add(name);
        }
        return used;
    }

    /** Notes in a live entry how this version reads the entry's values, so that the next version is held to that. */
    private Entry withNeeds(Entry entry) {
        SchemaToSchemaValueConverter conversion = entry.isLive() ? conversionOf(entry) : null;
        return new Entry(
                entry.role(),
                entry.schemaId(),
                entry.isUntagged(),
                entry.isLive(),
                entry.isLive() ? List.copyOf(declarationsFor(entry)) : List.of(),
                conversion == null ? List.of() : List.copyOf(conversion.unknownFields));
    }

    public RecordedSchemas withEntries(List<Entry> entries) {
        return new RecordedSchemas(
                own,
                new SchemaHistory(
                        history.current(),
                        history.isTagged(),
                        entries,
                        history.versions(),
                        history.retiredVersions(),
                        history.tables()),
                schemas);
    }
}
