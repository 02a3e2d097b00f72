package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A shard's {@link SchemaHistory} and the schemas that it lists, combined with the types of the running application
 * version. Immutable.
 */
public final class RecordedSchemas {
    public final SchemaVersion own;
    public final SchemaHistory history;
    public final Map<Long, ValueSchema> schemas;

    private final Map<String, RoleHistory> roles = new ConcurrentHashMap<>();
    private final Map<String, ValueSchema> untagged = new HashMap<>();
    private final Set<Long> tags = new HashSet<>();

    /** Maps each table's current name to its stored name, which is the name used in its row keys. */
    private final Map<String, String> storedNames = new TreeMap<>();

    /** Maps the name that a newer version has given to a request class to the running version's name. */
    private final Map<String, String> newerClassNames = new HashMap<>();

    public RecordedSchemas(SchemaVersion own, SchemaHistory history, Map<Long, ValueSchema> schemas) {
        this.own = own;
        this.history = history;
        this.schemas = schemas;
        for (Entry entry : history.entries()) {
            if (entry.isUntagged()) {
                untagged.put(entry.role(), schemaOf(entry));
            } else {
                tags.add(entry.schemaId());
            }
        }
        assignStoredNames();
        history.entries().stream()
                .filter(entry -> entry.isLive() && entry.role().startsWith(SchemaHistory.REQUEST))
                .flatMap(entry -> schemaOf(entry).type.fields.stream())
                .filter(request -> own.classNamed(request.name()) == null)
                .forEach(request -> request.formerNames().stream()
                        .filter(former -> own.requests.schema.type.field(former) != null)
                        .forEach(former -> newerClassNames.putIfAbsent(request.name(), former)));
    }

    /** Returns the running version's class for the name that a request has in any version, or null. */
    public SchemaVersion.@Nullable RequestClass classNamed(String name) {
        return own.classNamed(newerClassNames.getOrDefault(name, name));
    }

    static RecordedSchemas empty(SchemaVersion own) {
        return new RecordedSchemas(own, SchemaHistory.NONE, Map.of());
    }

    /**
     * Assigns each table its stored name, which is the name used in its row keys. A renamed table keeps its old stored
     * name. A new table whose name is already in use as a stored name gets a suffix. If two tables compete for a stored
     * name, the first assignment below wins.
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

    /**
     * Returns the schema for values of the given kind ({@code role}) that have no schema tag, or null if none is
     * recorded.
     */
    public @Nullable ValueSchema untagged(String role) {
        return untagged.get(role);
    }

    /** Returns true if stored values may be tagged with this ID. The history keeps such a schema permanently. */
    public boolean isTag(long schemaId) {
        return tags.contains(schemaId);
    }

    /** Returns a table's stored name, which is the name used in its row keys and survives renames. */
    public String storedName(String table) {
        return Objects.requireNonNull(storedNames.get(table), table);
    }

    /**
     * Returns the current name of the table that uses the name {@code stored} in its row keys, or null if there is no
     * such table.
     */
    public @Nullable String tableStoredAs(String stored) {
        return storedNames.entrySet().stream()
                .filter(entry -> entry.getValue().equals(stored))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    /** Returns whether the application has dropped the table that used the name {@code stored} in its row keys. */
    public boolean dropsTable(String stored) {
        return tableStoredAs(stored) == null
                && own.formerTables.entrySet().stream()
                        .anyMatch(former -> former.getValue().isEmpty()
                                && stored.equals(history.tables().get(former.getKey())));
    }

    /** Returns TABLE from a schema name of the form "row of TABLE" or "key of TABLE", and null for any other name. */
    static @Nullable String tableOf(String role) {
        return role.startsWith(SchemaHistory.ROW) || role.startsWith(SchemaHistory.KEY)
                ? role.substring(SchemaHistory.ROW.length())
                : null;
    }

    /** Returns TYPE from a schema name of the form "task TYPE", and null for any other name. */
    static @Nullable String taskOf(String role) {
        return role.startsWith(SchemaHistory.TASK) ? role.substring(SchemaHistory.TASK.length()) : null;
    }

    /**
     * Returns CLASS from a schema name of the form "request CLASS" or "result of CLASS", and null for any other name.
     */
    public static @Nullable String classOf(String role) {
        return role.startsWith(SchemaHistory.REQUEST) || role.startsWith(SchemaHistory.RESULT)
                ? role.substring(role.lastIndexOf(' ') + 1)
                : null;
    }

    /**
     * Returns the application's codec for a kind of value, such as "state" or "row of TABLE", or null if it has no such
     * values.
     */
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
            SchemaVersion.RequestClass request = classNamed(role.substring(SchemaHistory.RESULT.length()));
            return request == null ? null : request.result();
        }
        if (role.startsWith(SchemaHistory.EVENT)) {
            return own.checkedTopics.get(role.substring(SchemaHistory.EVENT.length()));
        }
        return role.equals(SchemaHistory.STATE) ? own.state : own.requests;
    }

    /**
     * Returns the converter from a history entry's schema to the application's current schema, or null if the
     * application has no such values.
     */
    @Nullable
    SchemaToSchemaValueConverter conversionOf(Entry entry) {
        RoleHistory role = historyOf(entry.role());
        return role == null ? null : role.conversionOf(entry);
    }

    /** Returns the history of a role under all of its names, or null if the application has no such values. */
    @Nullable
    RoleHistory historyOf(String role) {
        VersionedCodec codec = codecOf(role);
        if (codec == null) {
            return null;
        }
        return roles.computeIfAbsent(
                currentRole(role),
                name -> new RoleHistory(
                        history.entries().stream()
                                .filter(entry -> currentRole(entry.role()).equals(name))
                                .toList(),
                        this::schemaOf,
                        codec,
                        ownSchemaId(name, codec),
                        name.startsWith(SchemaHistory.RESULT) ? Mode.LENIENT : Mode.STRICT,
                        history.versions().contains(own.id)));
    }

    /**
     * Returns true if the running version is new to the shard, and adds a function for a type in an event's schema. If
     * no stored value has that type, the history cannot show that the function is older, so it counts as added.
     */
    boolean addsFunctionFor(ValueSchema schema) {
        return !isEmpty()
                && !history.versions().contains(own.id)
                && schema.type.reachableTypes().stream()
                        .filter(type -> type.hasFunctions() || type.isRevised())
                        .anyMatch(type -> !isStored(type)
                                || history.entries().stream()
                                        .map(entry -> historyOf(entry.role()))
                                        .anyMatch(role -> role != null && role.addsFunctionFor(type)));
    }

    /** Returns true if the running version is new to the shard, and moves fields of a stored record that an event has too. */
    boolean movesFieldsOf(ValueSchema event) {
        return !history.versions().contains(own.id)
                && event.type.reachableTypes().stream()
                        .filter(type -> type.kind.equals(SchemaTypeNode.RECORD))
                        .anyMatch(type -> history.entries().stream()
                                .map(entry -> historyOf(entry.role()))
                                .anyMatch(role -> role != null && role.movesFieldsOf(type)));
    }

    /** Returns true if a function converts the values of a recorded table from one JDK type to another. */
    boolean convertsJdkRows() {
        return history.entries().stream().anyMatch(entry -> {
            VersionedCodec rows = entry.role().startsWith(SchemaHistory.ROW) ? codecOf(entry.role()) : null;
            return rows != null
                    && rows.schema.type.isScalar()
                    && schemaOf(entry).type.isScalar()
                    && !rows.schema.type.hasSameStructure(schemaOf(entry).type)
                    && rows.conversionFrom(schemaOf(entry), Mode.STRICT).hasFunctionFor(rows.schema.type);
        });
    }

    private boolean isStored(SchemaTypeNode type) {
        return own.roles(this::storedName).stream()
                .filter(SchemaVersion.Role::isStored)
                .flatMap(role -> role.schema().type.typesNamed(type.name).stream())
                .anyMatch(type::hasSameStructure);
    }

    private long ownSchemaId(String role, VersionedCodec codec) {
        if (!role.startsWith(SchemaHistory.REQUEST)) {
            return codec.schema.id;
        }
        SchemaVersion.RequestClass request = own.classNamed(role.substring(SchemaHistory.REQUEST.length()));
        return request == null ? 0 : request.schema().id;
    }

    private String currentRole(String role) {
        String name = classOf(role);
        if (name != null) {
            return role.substring(0, role.length() - name.length())
                    + newerClassNames.getOrDefault(name, own.currentName(name));
        }
        String task = taskOf(role);
        TaskDefinition<?, ?> type = task == null ? null : own.taskNamed(task);
        return type == null ? role : SchemaHistory.TASK + type.name();
    }

    /**
     * Returns whether the application's codec for {@code role} can read and write values of the given schema without
     * converting them.
     */
    boolean isPositional(String role, ValueSchema schema) {
        VersionedCodec codec = codecOf(role);
        return codec == null || codec.conversionFrom(schema, Mode.STRICT).isPositional();
    }

    /**
     * Returns whether commands and results that carry no schema ID can be read and written with the application's
     * current schemas, without conversion.
     */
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
     * Returns a copy in which the running application version is recorded as the current one.
     *
     * @param isTagged false to describe the values of an earlier release, which have no tags
     */
    public RecordedSchemas withOwnVersion(boolean isTagged) {
        List<Entry> entries =
                new ArrayList<>(history.entries().stream().map(this::withNeeds).toList());
        Map<Long, ValueSchema> all = new HashMap<>(schemas);
        for (SchemaVersion.Role role : own.roles(this::storedName)) {
            ValueSchema before = untagged(role.name());
            // If possible, update the schema that is assumed for values without a schema ID. Messages that were
            // sent below level 9 may arrive after the upgrade.
            if (before == null ? !hasUntaggedFormerName(role.name()) : !isTagged || canExtend(role.name(), before)) {
                ValueSchema plain = role.schema().withoutDeclarations();
                ValueSchema after = before == null ? plain : ValueSchema.of(before.type.extendedBy(plain.type));
                boolean wasLive = entries.stream()
                        .anyMatch(entry -> entry.isUntagged() && entry.role().equals(role.name()) && entry.isLive());
                SchemaNotes notes = new SchemaNotes(List.of());
                entries.stream()
                        .filter(entry -> entry.isUntagged() && entry.role().equals(role.name()))
                        .forEach(entry -> notes.renames.addAll(new SchemaNotes(entry.notes()).renames));
                boolean isLive = role.isStored() && (wasLive || !isTagged);
                if (isLive) {
                    notes.unknownFields.addAll(
                            Objects.requireNonNull(historyOf(role.name())).unknownFieldsOf(after));
                }
                entries.removeIf(entry -> entry.isUntagged() && entry.role().equals(role.name()));
                entries.add(new Entry(role.name(), after.id, true, isLive, List.of(), notes.encode()));
                all.put(after.id, after);
            }
            if (isTagged && role.isStored()) {
                entries.removeIf(entry -> !entry.isUntagged()
                        && entry.role().equals(role.name())
                        && entry.schemaId() == role.schema().id);
                entries.add(new Entry(
                        role.name(),
                        role.schema().id,
                        false,
                        true,
                        List.of(),
                        Objects.requireNonNull(historyOf(role.name())).ownNotes()));
                all.put(role.schema().id, role.schema());
            }
        }
        Set<Long> versions = new LinkedHashSet<>(history.versions());
        versions.add(own.id);
        Map<String, String> tables = new TreeMap<>(history.tables());
        tables.putAll(storedNames);
        return new RecordedSchemas(
                own,
                new SchemaHistory(own.id, isTagged, entries, List.copyOf(versions), history.retiredVersions(), tables),
                all);
    }

    /**
     * Returns whether {@code role} refers to a renamed request class whose former name has a recorded schema for values
     * without a schema ID.
     */
    private boolean hasUntaggedFormerName(String role) {
        String name = classOf(role);
        return name != null
                && untagged.keySet().stream()
                        .map(RecordedSchemas::classOf)
                        .anyMatch(former -> former != null
                                && !former.equals(name)
                                && own.currentName(former).equals(name));
    }

    /**
     * Returns the types, fields and tables whose declared changes (such as renames) are needed to read values of a
     * history entry's schema.
     */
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

    /**
     * Returns a history entry that also lists the declared changes needed to read its values, so that the next
     * application version can be checked for them.
     */
    private Entry withNeeds(Entry entry) {
        RoleHistory role = entry.isLive() || !entry.isUntagged() ? historyOf(entry.role()) : null;
        if (role != null && !entry.isLive()) {
            return checkOfRetired(role).updated(entry);
        }
        if (role == null
                && classOf(entry.role()) == null
                && declarationsFor(entry).isEmpty()) {
            // A rollback lacks the table or task type, whose values still need their declarations.
            return entry;
        }
        return new Entry(
                entry.role(),
                entry.schemaId(),
                entry.isUntagged(),
                entry.isLive(),
                entry.isLive() ? List.copyOf(declarationsFor(entry)) : entry.declarations(),
                role == null ? entry.notes() : role.notesOf(entry));
    }

    DeferredSchemaCheck checkOfRetired(RoleHistory role) {
        return new DeferredSchemaCheck(role, own.id, this::declarationsFor, Entry::isLive);
    }

    private boolean canExtend(String role, ValueSchema untaggedSchema) {
        return isPositional(role, untaggedSchema)
                && history.entries().stream()
                        .filter(entry -> entry.isUntagged()
                                && entry.isLive()
                                && entry.role().equals(role))
                        .allMatch(entry ->
                                Objects.requireNonNull(conversionOf(entry)).isPositional());
    }

    /** Returns true if notes are missing, because a level 9 leader has recorded the running version. */
    public boolean lacksNotes() {
        return history.isTagged()
                && history.entries().stream()
                        .anyMatch(entry ->
                                entry.isLive() && !withNeeds(entry).notes().equals(entry.notes()));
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
