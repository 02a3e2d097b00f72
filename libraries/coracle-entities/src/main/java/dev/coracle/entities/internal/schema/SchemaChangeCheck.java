package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.MergedTypesCheck;
import dev.coracle.entities.internal.conversion.MissingRevisionCheck;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks whether the running version of an entity type can read values that were stored with the recorded schemas.
 *
 * @param topics the histories of the changed topics, unless {@code recorded} contains them
 * @param mayBeBackup whether the schemas are those of a shard, which may have been restored from an old backup
 */
record SchemaChangeCheck(RecordedSchemas recorded, List<RoleHistory> topics, boolean mayBeBackup) {
    SchemaChangeCheck(RecordedSchemas recorded) {
        this(recorded, List.of(), false);
    }

    /** Describes each schema change that the application has not declared, and the declaration that it must add. */
    List<String> undeclaredChanges() {
        Stream<String> cycles = recorded.own.sharedMigrations.stream()
                .filter(function -> !recorded.isEmpty() && function.returnsToInputOf(recorded.own.sharedMigrations))
                .map(
                        function -> function.target().type.describe()
                                + " has the same fields as the input of an earlier function, so their values cannot be told apart. Give it a higher @SchemaRevision");
        Stream<String> newCycles = roles().flatMap(role -> role.newCycles().stream());
        Stream<String> unreadable = recorded.history.entries().stream().flatMap(entry -> problemsOf(entry).stream());
        // Retired schemas count too, because backups and export files may still have them.
        Stream<String> misreadFiles = recorded.history.entries().stream().flatMap(entry -> {
            RoleHistory role = recorded.historyOf(entry.role());
            return role == null
                    ? Stream.empty()
                    : Stream.concat(
                            role.redeclaredInputsOf(entry).stream(), role.misorderedFunctionsOf(entry).stream());
        });
        return Stream.of(cycles, newCycles, unreadable, misreadFiles, mergesAndUnrevisedEvents())
                .flatMap(problems -> problems)
                .distinct()
                .toList();
    }

    /** Checks a release that changes only its events, and therefore has the previous release's version ID. */
    List<String> undeclaredEventChanges() {
        return topics.isEmpty() || recorded.history.current() != recorded.own.id
                ? List.of()
                : mergesAndUnrevisedEvents().toList();
    }

    /** Describes the types for which a retired version has a lower revision than the recorded schemas. */
    List<String> retiredRevisions() {
        if (!recorded.history.retiredVersions().contains(recorded.own.id)) {
            return List.of();
        }
        return recorded.history.entries().stream()
                .map(recorded::conversionOf)
                .filter(Objects::nonNull)
                .flatMap(conversion -> conversion.laterRevisions.stream())
                .distinct()
                .toList();
    }

    /** Compares the functions with the previous version's. The last schema of a removed command may be older. */
    MissingRevisionCheck missingRevisions() {
        MissingRevisionCheck check = new MissingRevisionCheck();
        roles().filter(role -> role.previous != null && role.ownId != 0)
                .forEach(role -> check.add(role.conversionOf(Objects.requireNonNull(role.previous))));
        return check;
    }

    /** Describes each new function without a revision. The functions of a newly checked topic may be deployed. */
    List<String> newFunctionsWithoutRevisions() {
        MissingRevisionCheck check = missingRevisions();
        List<SchemaTypeNode> written = recorded.schemas.values().stream()
                .flatMap(schema -> schema.type.reachableTypes().stream())
                .toList();
        List<SchemaTypeNode> current = recorded.own.roles(recorded::storedName).stream()
                .filter(role -> role.isStored() && !role.name().startsWith(SchemaHistory.EVENT))
                .flatMap(role -> role.schema().type.reachableTypes().stream())
                .toList();
        return recorded.own.sharedMigrations.stream()
                .filter(function ->
                        !recorded.isEmpty() && function.lacksRevision() && check.isNew(function, written, current))
                .map(check::describe)
                .toList();
    }

    private Stream<RoleHistory> roles() {
        return recorded.history.entries().stream()
                .map(entry -> recorded.historyOf(entry.role()))
                .filter(Objects::nonNull)
                .distinct();
    }

    /** Describes the merged classes of all roles, and the events that would keep a revision with a new meaning. */
    private Stream<String> mergesAndUnrevisedEvents() {
        MergedTypesCheck check = new MergedTypesCheck(mayBeBackup);
        Stream.concat(roles(), topics.stream()).forEach(role -> role.addTo(check));
        return Stream.concat(
                check.problems().stream(), topics.stream().flatMap(topic -> topic.forgottenRevisions().stream()));
    }

    /** Returns a warning for each former state or row that only the shard's history keeps from being misread. */
    List<String> outdatedBackups() {
        return recorded.history.entries().stream()
                .filter(entry ->
                        entry.role().equals(SchemaHistory.STATE) || entry.role().startsWith(SchemaHistory.ROW))
                .filter(entry -> (entry.isLive() || !entry.isUntagged()) && needsHistory(entry))
                .map(entry -> "A new cluster with this version may misread a backup or export file that has "
                        + recorded.schemaOf(entry).type.describe() + " as the " + entry.role()
                        + ". Take a new backup, and restore older ones with the version that wrote them")
                .toList();
    }

    /** Describes the live schemas that a new cluster would misread, for a check that can still prevent the change. */
    List<String> changesThatOutdateBackups() {
        return recorded.history.entries().stream()
                .filter(entry -> entry.isLive() && needsHistory(entry))
                .map(entry -> "A new cluster would misread a backup or export file that has "
                        + recorded.schemaOf(entry).type.describe() + " as the " + entry.role()
                        + ". Make this change with a migrate function for the enclosing record, and give that record a"
                        + " higher @SchemaRevision")
                .toList();
    }

    private boolean needsHistory(Entry entry) {
        RoleHistory role = recorded.historyOf(entry.role());
        if (role == null) {
            return false;
        }
        SchemaToSchemaValueConverter inferred = role.conversionWithoutHistory(entry);
        return inferred.problems.isEmpty()
                && inferred.assumedRenames.isEmpty()
                && (!inferred.hasSameEffect(role.conversionOf(entry))
                        || !recorded.checkOfRetired(role).refusalsOf(entry).isEmpty());
    }

    /**
     * Lists the kinds of value, such as the entity's state, whose schema has changed so much that they must be stored
     * with a schema ID. An older Coracle release, which has no schema IDs, would misread them.
     */
    List<String> changesThatNeedTags() {
        List<String> roles = new ArrayList<>();
        for (Entry entry : recorded.history.entries()) {
            ValueSchema schema = recorded.schemaOf(entry);
            if (entry.isUntagged() && !recorded.isPositional(entry.role(), schema)) {
                roles.add("the " + entry.role());
            }
        }
        recorded.own.tables.keySet().stream()
                .filter(table -> !recorded.storedName(table).equals(table))
                .forEach(table -> roles.add("the name of the table " + table));
        return roles;
    }

    /**
     * Returns the history with every schema that the running version cannot read marked as unused. Used when an
     * operator accepts the loss of such values.
     */
    RecordedSchemas withoutUnreadableSchemas() {
        return recorded.withEntries(recorded.history.entries().stream()
                .map(entry -> problemsOf(entry).isEmpty()
                        ? entry
                        : new Entry(entry.role(), entry.schemaId(), entry.isUntagged(), false))
                .toList());
    }

    private List<String> problemsOf(Entry entry) {
        String table = RecordedSchemas.tableOf(entry.role());
        String task = RecordedSchemas.taskOf(entry.role());
        if (!entry.isLive()
                || (table != null && recorded.dropsTable(table))
                || (task != null && recorded.own.dropsTask(task))) {
            return List.of();
        }
        List<String> problems = new ArrayList<>();
        SchemaToSchemaValueConverter conversion = recorded.conversionOf(entry);
        if (conversion == null) {
            String command = RecordedSchemas.classOf(entry.role());
            if (command != null && recorded.own.convertsRemovedCommand(command)) {
                // Only older callers read a removed command's results, and they use their own declarations.
                return List.of();
            } else if (table != null) {
                problems.add(removedTable(table));
            } else if (task != null) {
                problems.add("The task " + task + " was removed. To drop its pending tasks, add .droppedTask(\"" + task
                        + "\"). If the task was renamed, add .renamedTask(NEW_TASK, \"" + task + "\")");
            }
        } else if (entry.role().startsWith(SchemaHistory.KEY) && !conversion.problems.isEmpty()) {
            problems.add("The class of the " + entry.role() + " has changed. Add a table with another name");
        } else {
            problems.addAll(conversion.problems);
            problems.addAll(conversion.ambiguities.skippedCycles);
            Set<String> reserved = new SchemaNotes(entry.notes()).reservedFunctions;
            if (!entry.declarations().containsAll(conversion.functions.keySet())
                    && (recorded.convertsJdkRows()
                            || conversion.functions.values().stream().anyMatch(reserved::contains))) {
                VersionedCodec codec = Objects.requireNonNull(recorded.codecOf(entry.role()));
                problems.addAll(codec.problemsWithoutReservedFunctions(entry, recorded.schemaOf(entry)));
            }
            if (Objects.requireNonNull(recorded.historyOf(entry.role())).isPrevious(entry)) {
                // The other schemas are compared with the previous one.
                problems.addAll(conversion.ambiguities.forgottenRevisions);
                if (!entry.isUntagged()) {
                    problems.addAll(conversion.ambiguities.possiblyRestored);
                }
            }
            if (table != null && sharesFunction(entry, conversion)) {
                SchemaTypeNode current = Objects.requireNonNull(recorded.codecOf(entry.role())).schema.type;
                problems.add("The " + entry.role() + " would pass the same function as another table. "
                        + (current.isScalar()
                                ? "Replace it for each table that needs one with .migrateTable(TABLE, "
                                : "Add .migrate(")
                        + recorded.schemaOf(entry).type + ".class, " + current + ".class, old -> ...)");
            }
        }
        Set<String> used = recorded.declarationsFor(entry);
        RoleHistory role = recorded.historyOf(entry.role());
        problems.addAll(role == null ? deletedDeclarations(entry, used) : role.inconsistenciesOf(entry, used));
        return problems;
    }

    /**
     * Returns true if a table of JDK values would start to use a function that converts another table too. Tables may
     * share a function that returns an application's class, provided that they have exactly its input.
     */
    private boolean sharesFunction(Entry rows, SchemaToSchemaValueConverter conversion) {
        boolean hasJdkResult = Objects.requireNonNull(recorded.codecOf(rows.role()))
                .schema
                .type
                .isScalar();
        return mayShareFunction(rows)
                && Objects.requireNonNull(recorded.historyOf(rows.role())).isPrevious(rows)
                && (hasJdkResult || conversion.exactInputs.isEmpty())
                && recorded.history.entries().stream()
                        .filter(other ->
                                mayShareFunction(other) && !other.role().equals(rows.role()))
                        .map(recorded::conversionOf)
                        .filter(Objects::nonNull)
                        .anyMatch(other ->
                                (hasJdkResult || !other.exactInputs.isEmpty()) && other.sharesFunctionWith(conversion));
    }

    private boolean mayShareFunction(Entry entry) {
        return entry.role().startsWith(SchemaHistory.ROW)
                && recorded.schemaOf(entry).type.isScalar();
    }

    static List<String> deletedDeclarations(Entry entry, Set<String> used) {
        return entry.declarations().stream()
                .filter(needed -> !used.contains(needed))
                .map(needed -> deleted("declaration for " + needed))
                .toList();
    }

    static String deleted(String declaration) {
        return "The " + declaration + " was deleted, but stored values may still need it."
                + " Restore it, or run `coracle entities migrate` with the previous version first";
    }

    private String removedTable(String stored) {
        String name = recorded.history.tables().entrySet().stream()
                .filter(table -> table.getValue().equals(stored))
                .map(Map.Entry::getKey)
                .max(Comparator.comparing(each -> !each.equals(stored)))
                .orElse(stored);
        return "The table " + name + " was removed. To drop its data, add .droppedTable(\"" + name
                + "\"). If the table was renamed, add .renamedTable(NEW_TABLE, \"" + name + "\")";
    }
}
