package dev.coracle.entities.internal.schema;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.internal.format.EntityStringValidator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Implements {@link EntityType}, and holds the codecs of the type's state, requests and tables. */
public record EntitySchema<S>(
        String name,
        Class<S> stateClass,
        EntityValueCodec<S> states,
        EntityRequestTypeRegistry requests,
        List<TableSchema<?, ?>> listedTables,
        int replicaCount,
        Duration keyTime)
        implements EntityType<S> {
    public static <S> EntitySchema<S> of(String name, Class<S> state, Class<?> requests) {
        return new EntitySchema<>(
                EntityStringValidator.name("name", name),
                state,
                new EntityValueCodec<>("state", state),
                new EntityRequestTypeRegistry(requests, state),
                List.of(),
                3,
                Duration.ofDays(1));
    }

    public static <S> EntitySchema<S> of(EntityType<S> type) {
        return (EntitySchema<S>) Objects.requireNonNull(type, "type");
    }

    @Override
    public EntityType<S> tables(Table<?, ?>... tables) {
        List<TableSchema<?, ?>> all = new ArrayList<>(listedTables);
        for (Table<?, ?> table : tables) {
            Objects.requireNonNull(table, "tables: one is null; declare its constant before that of the type");
            if (all.stream().anyMatch(other -> other.name().equals(table.name()))) {
                throw new IllegalArgumentException(
                        "tables: \"" + table.name() + "\" is listed twice; give each table a name of its own");
            }
            all.add((TableSchema<?, ?>) table);
        }
        return new EntitySchema<>(name, stateClass, states, requests, List.copyOf(all), replicaCount, keyTime);
    }

    @Override
    public EntityType<S> replicas(int count) {
        return new EntitySchema<>(name, stateClass, states, requests, listedTables, count, keyTime);
    }

    @Override
    public EntityType<S> keepKeys(Duration time) {
        if (time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(Duration.ofDays(365)) > 0) {
            throw new IllegalArgumentException("keepKeys: " + time + " must be from a second to 365 days");
        }
        return new EntitySchema<>(name, stateClass, states, requests, listedTables, replicaCount, time);
    }

    /**
     * Returns a table's schema. Throws an exception if this entity type does not declare the table, because only
     * declared tables are checked for compatibility at startup.
     */
    public <K, V> TableSchema<K, V> listed(Table<K, V> table) {
        if (table instanceof TableSchema<K, V> known && listedTables.contains(known)) {
            return known;
        }
        throw new IllegalArgumentException("table: \"" + table.name() + "\" is not listed by the type \"" + name
                + "\"; add it with EntityType.tables");
    }

    /**
     * Returns the codecs for this entity type's requests, state and tables. Their encoded data may be read by later
     * versions of the application, so their schemas must stay compatible.
     */
    public List<EntityValueCodec<?>> shapes() {
        List<EntityValueCodec<?>> all = new ArrayList<>(requests.shapes().toList());
        all.add(states);
        listedTables.forEach(table -> table.shapes().forEach(all::add));
        return all;
    }

    @Override
    public String toString() {
        return name;
    }
}
