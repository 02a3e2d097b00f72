package dev.coracle.entities.internal.schema;

import dev.coracle.effects.Topic;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import dev.coracle.entities.internal.conversion.DeclaredSchemaChanges;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityStringValidator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link EntityType}, and holds the codecs of the type's state, requests and tables. Effectively immutable:
 * methods that change a setting return a modified copy.
 */
public final class EntitySchema<S> implements EntityType<S> {
    /** Limits the index rows that one command adds to a batch. */
    private static final int MAX_INDEXES = 16;

    private final String name;
    private final Class<S> stateClass;
    private final EntityValueCodec<S> states;
    private final EntityRequestTypeRegistry requests;

    private List<TableSchema<?, ?>> listedTables = List.of();
    private List<TaskDefinition<?, ?>> listedTasks = List.of();
    private DeclaredSchemaChanges declarations = DeclaredSchemaChanges.NONE;
    private int replicaCount = 3;
    private List<String> indexedFields = List.of();
    private Duration keyTime = Duration.ofDays(1);

    /** Derived on first use, because a type is usually copied several times while it is being defined. */
    private volatile @Nullable SchemaVersion version;

    private EntitySchema(
            String name, Class<S> stateClass, EntityValueCodec<S> states, EntityRequestTypeRegistry requests) {
        this.name = name;
        this.stateClass = stateClass;
        this.states = states;
        this.requests = requests;
    }

    public static <S> EntitySchema<S> of(String name, Class<S> state, Class<?> requests) {
        return new EntitySchema<>(
                EntityStringValidator.name("name", name),
                state,
                new EntityValueCodec<>("state", state),
                new EntityRequestTypeRegistry(requests, state));
    }

    public static <S> EntitySchema<S> of(EntityType<S> type) {
        return (EntitySchema<S>) Objects.requireNonNull(type, "type");
    }

    private EntitySchema<S> with(Consumer<EntitySchema<S>> change) {
        EntitySchema<S> copy = new EntitySchema<>(name, stateClass, states, requests);
        copy.listedTables = listedTables;
        copy.listedTasks = listedTasks;
        copy.declarations = declarations;
        copy.replicaCount = replicaCount;
        copy.indexedFields = indexedFields;
        copy.keyTime = keyTime;
        change.accept(copy);
        return copy;
    }

    @Override
    public EntityType<S> tables(Table<?, ?>... tables) {
        List<TableSchema<?, ?>> all = new ArrayList<>(listedTables);
        for (Table<?, ?> table : tables) {
            Objects.requireNonNull(table, "tables: one is null; declare its constant before the entity type's");
            if (all.stream().anyMatch(other -> other.name().equals(table.name()))) {
                throw new IllegalArgumentException(
                        "tables: \"" + table.name() + "\" is listed twice; give each table a unique name");
            }
            all.add((TableSchema<?, ?>) table);
        }
        return with(copy -> copy.listedTables = List.copyOf(all));
    }

    /** Returns a copy of this type with the given task type added. */
    public EntityType<S> withTask(Task<S, ?> task) {
        List<TaskDefinition<?, ?>> all = new ArrayList<>(listedTasks);
        Objects.requireNonNull(task, "task: it is null; declare its constant before the entity type's");
        if (all.stream().anyMatch(other -> other.name().equals(task.name()))) {
            throw new IllegalArgumentException(
                    "task: \"" + task.name() + "\" is listed twice; give each task type a unique name");
        }
        all.add((TaskDefinition<?, ?>) task);
        return with(copy -> copy.listedTasks = List.copyOf(all));
    }

    public List<TaskDefinition<?, ?>> listedTasks() {
        return listedTasks;
    }

    public EntityType<S> withIndex(String field) {
        StateField.of(ValueSchema.decode(states.codec().shape()), field);
        if (indexedFields.contains(field)) {
            throw new IllegalArgumentException("index: \"" + field + "\" is declared twice; remove one declaration");
        }
        if (indexedFields.size() == MAX_INDEXES) {
            throw new IllegalArgumentException(
                    "index: \"" + field + "\" exceeds the limit of " + MAX_INDEXES + " indexes; remove another index");
        }
        return with(copy -> copy.indexedFields =
                Stream.concat(indexedFields.stream(), Stream.of(field)).toList());
    }

    public List<String> indexedFields() {
        return indexedFields;
    }

    @Override
    public EntityType<S> replicas(int count) {
        return with(copy -> copy.replicaCount = count);
    }

    @Override
    public EntityType<S> keepKeys(Duration time) {
        if (time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(Duration.ofDays(365)) > 0) {
            throw new IllegalArgumentException("keepKeys: " + time + " must be from a second to 365 days");
        }
        return with(copy -> copy.keyTime = time);
    }

    /** Returns a copy of this type with one more declared schema change, such as a renamed field. */
    public EntityType<S> declare(UnaryOperator<DeclaredSchemaChanges> declaration) {
        return with(copy -> copy.declarations = declaration.apply(declarations));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Class<S> stateClass() {
        return stateClass;
    }

    public EntityValueCodec<S> states() {
        return states;
    }

    public EntityRequestTypeRegistry requests() {
        return requests;
    }

    public List<TableSchema<?, ?>> listedTables() {
        return listedTables;
    }

    /**
     * Returns this entity type's table with the given name. Throws an {@code IllegalArgumentException} if there is
     * none.
     */
    public TableSchema<?, ?> tableNamed(String table) {
        return listedTables.stream()
                .filter(listed -> listed.name().equals(table))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "table: " + EntityStringValidator.quoted(table) + " must be one of " + listedTables));
    }

    public int replicaCount() {
        return replicaCount;
    }

    public Duration keyTime() {
        return keyTime;
    }

    /** Returns a version whose roles include the events of the given topics. */
    public SchemaVersion versionWith(List<Topic<?>> topics) {
        return new SchemaVersion(this, declarations, topics);
    }

    public SchemaVersion version() {
        SchemaVersion known = version;
        if (known == null) {
            known = versionWith(List.of());
            version = known;
        }
        return known;
    }

    /**
     * Returns a table's schema. Throws an exception if this entity type does not declare the table, because a shard
     * records only the schemas of declared tables.
     */
    public <K, V> TableSchema<K, V> listed(Table<K, V> table) {
        if (table instanceof TableSchema<K, V> known && listedTables.contains(known)) {
            return known;
        }
        throw new IllegalArgumentException("table: \"" + table.name() + "\" is not listed by the type \"" + name
                + "\"; add it with EntityType.tables");
    }

    @Override
    public String toString() {
        return name;
    }
}
