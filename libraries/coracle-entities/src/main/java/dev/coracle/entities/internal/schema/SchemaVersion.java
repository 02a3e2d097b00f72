package dev.coracle.entities.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.internal.conversion.DeclaredSchemaChanges;
import dev.coracle.entities.internal.conversion.MigrationReviewCheck;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueMigration;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.foundation.records.WrappedRecordCodecs;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The schemas of an entity type's state, requests, results and tables in the running version of the application. */
public final class SchemaVersion {
    /**
     * Describes one command or query class.
     *
     * @param schema the schema of the class, represented as a sealed interface with this class as its only subtype
     */
    public record RequestClass(boolean isCommand, ValueSchema schema, VersionedCodec result) {
        @SuppressWarnings("TypeParameterUnusedInFormals") // The request's class determines R.
        public <R extends @Nullable Object> R readResult(ShardResponse response) {
            byte[] value = response.orThrow();
            if (!isCommand) {
                result.requireDetermined(value);
            }
            return result.<R>read(value, response);
        }
    }

    /** The codecs of one table. */
    public record TableCodecs(VersionedCodec keys, VersionedCodec rows) {}

    /**
     * One kind of value, such as the entity's state or a table's rows, with its schema.
     *
     * @param name the name of this kind of value in the {@link SchemaHistory}
     * @param isStored false for queries and their results
     */
    public record Role(String name, ValueSchema schema, boolean isStored) {}

    public final String typeName;

    /** A hash of all schemas and declared schema changes. */
    public final long id;

    public final VersionedCodec state;
    public final VersionedCodec requests;
    public final Map<String, TableCodecs> tables = new TreeMap<>();

    /** Maps a table's former name to its current name, or to the empty string if the table is dropped. */
    public final Map<String, String> formerTables;

    /** The codec of each task type's input. */
    public final Map<String, VersionedCodec> taskInputs = new TreeMap<>();

    private final Map<String, TaskDefinition<?, ?>> tasks = new HashMap<>();
    private final Map<String, String> formerTasks;
    private final EntityRequestTypeRegistry registry;
    private final Map<String, RequestClass> byName = new TreeMap<>();
    private final Map<Class<?>, RequestClass> byClass = new HashMap<>();
    private final Map<String, String> formerClasses = new HashMap<>();
    private final DeclaredSchemaChanges declarations;

    /** The functions that apply wherever their result's class occurs. */
    final List<ValueMigration> sharedMigrations;

    private final long[] requestSchemaIds;
    private final Map<Class<?>, VersionedCodec> events = new ConcurrentHashMap<>();
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    /** The codecs of the topics that were passed to {@code checkSchema}. Empty on a host. */
    final Map<String, VersionedCodec> checkedTopics = new TreeMap<>();

    SchemaVersion(EntitySchema<?> type, DeclaredSchemaChanges declarations, List<Topic<?>> topics) {
        List<ValueMigration> migrations = declarations.resolveMigrations();
        MigrationReviewCheck.requireReviewed(migrations);
        this.declarations = declarations;
        sharedMigrations = new ArrayList<>(migrations);
        type.listedTables()
                .forEach(table ->
                        reserveFunctions(declarations.typeOf(table.values().javaType())));
        Function<EntityValueCodec<?>, VersionedCodec> versioned = plain -> new VersionedCodec(
                plain, ValueSchema.of(declarations.typeOf(plain.javaType())), sharedMigrations, migrations);
        typeName = type.name();
        registry = type.requests();
        formerTables = declarations.formerTables();
        state = versioned.apply(type.states());
        requests = versioned.apply(registry.values());
        SchemaTypeNode root = requests.schema.type;
        registry.results().forEach((requestClass, result) -> {
            SchemaTypeNode.Field field = Objects.requireNonNull(root.field(requestClass.getSimpleName()));
            RequestClass request = new RequestClass(
                    Command.class.isAssignableFrom(requestClass),
                    ValueSchema.of(root.permitting(field)),
                    versioned.apply(result));
            byName.put(field.name(), request);
            byClass.put(requestClass, request);
            field.formerNames().forEach(former -> formerClasses.put(former, field.name()));
        });
        requestSchemaIds = byName.values().stream()
                .mapToLong(request -> request.schema.id)
                .sorted()
                .toArray();
        for (TableSchema<?, ?> table : type.listedTables()) {
            if (formerTables.containsKey(table.name())) {
                throw DeclaredSchemaChanges.stillInUse(table.name(), "the tables of " + typeName);
            }
            // Stored table keys are never converted to a new schema, so their codec gets no migrations.
            VersionedCodec keys = new VersionedCodec(
                    table.keys(),
                    ValueSchema.of(
                            DeclaredSchemaChanges.NONE.typeOf(table.keys().javaType())),
                    List.of(),
                    List.of());
            VersionedCodec rows = versioned.apply(table.values());
            if (declarations.migrations().stream().anyMatch(each -> each.table().equals(table.name()))) {
                List<ValueMigration> functions = declarations.resolveMigrationsOf(table.name());
                rows = new VersionedCodec(rows.plain, rows.schema, functions, functions);
            } else if (rows.schema.type.isScalar()) {
                rows = new VersionedCodec(rows.plain, rows.schema, migrations, migrations);
            }
            tables.put(table.name(), new TableCodecs(keys, rows));
        }
        formerTasks = declarations.formerTasks();
        for (TaskDefinition<?, ?> task : type.listedTasks()) {
            if (formerTasks.containsKey(task.name())) {
                throw DeclaredSchemaChanges.stillInUse(task.name(), "the tasks of " + typeName);
            }
            tasks.put(task.name(), task);
            taskInputs.put(task.name(), versioned.apply(task.inputs()));
        }
        for (Topic<?> topic : topics) {
            VersionedCodec codec = eventsOf(topic);
            if (codec == null) {
                throw new IllegalArgumentException("topics: \"" + topic.name()
                        + "\" does not use Codec.records, so it has no schema to check; leave it out");
            }
            checkedTopics.put(topic.name(), codec);
        }
        StringBuilder all = new StringBuilder(formerTables.toString());
        roles(name -> name).forEach(role -> all.append(role.name).append(role.schema.id));
        formerTasks.forEach((former, name) -> all.append(former).append(name));
        migrations.forEach(each -> all.append(each.source().id).append(each.target().id));
        declarations.migrations().stream()
                .filter(each -> !each.table().isEmpty())
                .forEach(each -> all.append(type.tableNamed(each.table()).name())
                        .append(each.source().getName()));
        id = ValueSchema.hash(all.toString().getBytes(UTF_8));
    }

    /** Reserves the functions between JDK types that lead to a table's value type for the rows of tables. */
    private void reserveFunctions(SchemaTypeNode values) {
        for (ValueMigration migration : List.copyOf(sharedMigrations)) {
            if (values.isScalar()
                    && migration.input().isScalar()
                    && migration.produces(values)
                    && sharedMigrations.remove(migration)) {
                reserveFunctions(migration.input());
            }
        }
    }

    /** Returns a codec that applies the entity type's declarations to a topic's events, or null if they are no records. */
    @Nullable
    VersionedCodec eventsOf(Topic<?> topic) {
        Class<?> eventClass = WrappedRecordCodecs.recordClassOf(topic.codec()).orElse(null);
        if (eventClass == null) {
            return null;
        }
        return events.computeIfAbsent(eventClass, key -> {
            EntityValueCodec<?> plain = new EntityValueCodec<>("event", eventClass);
            return new VersionedCodec(
                    plain, ValueSchema.of(declarations.typeOf(plain.javaType())), sharedMigrations, sharedMigrations);
        });
    }

    /**
     * Returns each kind of value, such as the state, with its schema.
     *
     * @param storedNames maps a table's name to the name under which its rows are stored
     */
    public List<Role> roles(UnaryOperator<String> storedNames) {
        List<Role> roles = new ArrayList<>(List.of(new Role(SchemaHistory.STATE, state.schema, true)));
        byName.forEach((name, request) -> {
            roles.add(new Role(SchemaHistory.REQUEST + name, request.schema, request.isCommand));
            roles.add(new Role(SchemaHistory.RESULT + name, request.result.schema, request.isCommand));
        });
        tables.forEach((name, table) -> {
            roles.add(new Role(SchemaHistory.KEY + storedNames.apply(name), table.keys.schema, true));
            roles.add(new Role(SchemaHistory.ROW + storedNames.apply(name), table.rows.schema, true));
        });
        taskInputs.forEach((name, input) -> roles.add(new Role(SchemaHistory.TASK + name, input.schema, true)));
        checkedTopics.forEach((name, codec) -> roles.add(new Role(SchemaHistory.EVENT + name, codec.schema, true)));
        return roles;
    }

    /** Returns the class of a command or query. Throws if that class does not belong to this entity type. */
    public RequestClass classOf(Object request) {
        registry.requireListed(request);
        return Objects.requireNonNull(
                byClass.get(request instanceof Enum<?> constant ? constant.getDeclaringClass() : request.getClass()));
    }

    /** Returns true if the given ID is that of the current schema of a command or query. */
    boolean isRequestSchema(long id) {
        return Arrays.binarySearch(requestSchemaIds, id) >= 0;
    }

    /** Returns the request class that has or had the given simple name, or null if there is none. */
    public @Nullable RequestClass classNamed(String name) {
        return byName.get(currentName(name));
    }

    boolean convertsRemovedCommand(String name) {
        return sharedMigrations.stream()
                .anyMatch(function -> function.inputNames().contains(name) && function.produces(requests.schema.type));
    }

    /** Returns the task type that has or had the given name, or null if there is none. */
    public @Nullable TaskDefinition<?, ?> taskNamed(String name) {
        return tasks.get(formerTasks.getOrDefault(name, name));
    }

    /** Returns the codec of the input of the task type that has or had the given name, or null if there is none. */
    public @Nullable VersionedCodec inputOfTask(String name) {
        return taskInputs.get(formerTasks.getOrDefault(name, name));
    }

    public boolean dropsTask(String name) {
        return "".equals(formerTasks.get(name));
    }

    boolean isFormerTask(String name) {
        return formerTasks.containsKey(name);
    }

    /** Returns the current simple name of a request class that may have been renamed. */
    public String currentName(String name) {
        return formerClasses.getOrDefault(name, name);
    }

    /** Returns the current name of a command class or task type, followed by its former names. */
    public List<String> allNamesOf(String name) {
        Map<String, String> renames = taskNamed(name) == null ? formerClasses : formerTasks;
        String current = renames.getOrDefault(name, name);
        List<String> names = new ArrayList<>(List.of(current));
        renames.keySet().stream()
                .filter(former -> current.equals(renames.get(former)))
                .sorted()
                .forEach(names::add);
        return names;
    }

    void warnOnce(String text) {
        if (isNew(text)) {
            LoggerFactory.getLogger(EntityConstants.LOGGER_NAME).warn(text);
        }
    }

    /**
     * Returns true if this is the first call with the given log message. Shards use this to log each message only once.
     */
    boolean isNew(String logText) {
        return logged.add(logText);
    }
}
