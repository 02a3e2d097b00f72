package dev.coracle.entities;

import dev.coracle.GroupType;
import dev.coracle.RaftHostBuilder;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import java.time.Duration;

/**
 * The definition of a type of entity: its name, state class, commands, queries and tables. Instances are immutable, so
 * each configuration method returns a new instance. Create one with {@link #of}; do not implement this interface.
 *
 * <pre>{@code
 * static final EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class).tables(BOOKINGS);
 *
 * RaftHost host = TYPE.addTo(RaftHost.builder(), 16).raftAddress(address).dataDirectory(path).start();
 * long left = Entities.of(host, TYPE).of("alice").call(new Book(-500)).join();
 * }</pre>
 *
 * <p>The classes of states, rows, requests and results may evolve according to the schema rules of
 * {@code Codec.records}. A host checks those rules each time it starts.
 *
 * @param <S> the type of the entities' state
 */
public interface EntityType<S> {
    /**
     * Defines an entity type. This method inspects the classes by reflection, so keep the result in a constant.
     *
     * @param name the name of the type and of its shards: 1 to 100 ASCII letters, digits, dots, hyphens and
     *     underscores, beginning with a letter or digit
     * @param state the class of the state, usually a record
     * @param requests a sealed interface that permits all of the type's {@linkplain Command commands} and
     *     {@linkplain Query queries}
     * @throws IllegalArgumentException if a permitted class is neither a command nor a query, or if a class cannot be
     *     serialized
     */
    static <S> EntityType<S> of(String name, Class<S> state, Class<?> requests) {
        return EntitySchema.of(name, state, requests);
    }

    /** Returns the name of this entity type. */
    String name();

    /** Returns the class of the entities' state. */
    Class<S> stateClass();

    /** Returns a copy of this entity type with the given tables added. */
    EntityType<S> tables(Table<?, ?>... tables);

    /**
     * Returns a copy of this entity type with the given number of replicas per shard. The default is 3.
     *
     * @see GroupType#replicas
     */
    EntityType<S> replicas(int count);

    /**
     * Returns a copy of this entity type that retains idempotency keys (request keys) for at least the given time. The
     * time must be between one second and 365 days. The default is one day.
     */
    EntityType<S> keepKeys(Duration time);

    /**
     * Registers this entity type and its shards with a host builder.
     *
     * @param shards the number of shards, which cannot be changed later. Each shard runs one command at a time
     * @return the given builder
     */
    default RaftHostBuilder addTo(RaftHostBuilder host, int shards) {
        return host.shards(name(), groupType(), shards);
    }

    /**
     * Returns the group type that {@link #addTo} registers for this entity type's shards. Use it to apply further
     * settings, such as {@link GroupType#acceptCodecShape}, and then register the shards yourself under {@link #name}.
     */
    default GroupType<?, ?, ?> groupType() {
        return ShardGroupTypeFactory.onDisk(this);
    }
}
