package dev.coracle.entities;

import dev.coracle.GroupType;
import dev.coracle.RaftHostBuilder;
import dev.coracle.entities.internal.schema.Schema;
import dev.coracle.entities.internal.shard.ShardTypes;
import java.time.Duration;

/**
 * A kind of entity: its state, its requests and its tables. Immutable: each setting returns a new type. Only {@link #of} makes types.
 *
 * <pre>{@code
 * static final EntityType<Account> TYPE = EntityType.of("accounts", Account.class, Request.class).tables(BOOKINGS);
 *
 * RaftHost host = TYPE.addTo(RaftHost.builder(), 16).raftAddress(address).dataDirectory(path).start();
 * long left = Entities.of(host, TYPE).of("alice").call(new Book(-500)).join();
 * }</pre>
 *
 * <p>States, rows, requests and results may change by the rules of {@code Codec.records}, which each start of a host checks.
 *
 * @param <S> the state
 */
public interface EntityType<S> {
    /**
     * Describes a type. That inspects the classes, so keep it in a constant.
     *
     * @param name also that of its shards: 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
     * @param state usually a record
     * @param requests a sealed interface that permits all {@link Command}s and {@link Query Queries}
     * @throws IllegalArgumentException if a request is neither, or a type cannot be encoded
     */
    static <S> EntityType<S> of(String name, Class<S> state, Class<?> requests) {
        return Schema.of(name, state, requests);
    }

    /** The type's name. */
    String name();

    /** The class of the state. */
    Class<S> stateClass();

    /** Adds tables. */
    EntityType<S> tables(Table<?, ?>... tables);

    /** How many hosts have each shard, as {@link GroupType#replicas}. Default 3. */
    EntityType<S> replicas(int count);

    /** How long a request key is kept at least: from a second to 365 days. Default one day. */
    EntityType<S> keepKeys(Duration time);

    /**
     * Declares the shards on a host, and returns the builder.
     *
     * @param shards their number, which never changes. Each runs one command at a time
     */
    default RaftHostBuilder addTo(RaftHostBuilder host, int shards) {
        return host.shards(name(), groupType(), shards);
    }

    /** What {@link #addTo} declares under {@link #name}, for further settings such as {@link GroupType#acceptCodecShape}. */
    default GroupType<?, ?, ?> groupType() {
        return ShardTypes.onDisk(this);
    }
}
