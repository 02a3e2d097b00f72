package dev.coracle.entities;

import dev.coracle.Consistency;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A client for all entities of one {@link EntityType}. It is usable until the host or client that it was created from
 * is closed. Implementations are thread-safe. Later versions may add methods.
 *
 * @param <S> the type of the entities' state
 */
public interface Entities<S> {
    /**
     * Thrown if an entity key, a table key or a timer name is invalid, for example too long. The message is safe to
     * show to the application's users, who often supply the keys. If it is thrown inside a command or query, this
     * exception becomes the cause of the call's failure.
     */
    final class InvalidKeyException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        /** Creates an exception with the given detail message. */
        public InvalidKeyException(String message) {
            super(message);
        }
    }

    /**
     * Returns a client for the entities of the given type that sends its requests through a host in this process.
     *
     * @throws IllegalArgumentException if the type was not {@linkplain EntityType#addTo added} to the host
     */
    static <S> Entities<S> of(RaftHost host, EntityType<S> type) {
        return new EntityClient<>(
                EntitySchema.of(type),
                EntityShardRouter.to(host.shards(type.name(), ShardGroupTypeFactory.ofClient(type.name()))),
                null);
    }

    /**
     * Returns a client for the entities of the given type, for a process that is not a host. This method blocks while
     * it looks up the type's shards, and throws the same exceptions as {@link HostClient#shards}.
     */
    static <S> Entities<S> of(HostClient client, EntityType<S> type) {
        return new EntityClient<>(
                EntitySchema.of(type),
                EntityShardRouter.to(client.shards(type.name(), ShardGroupTypeFactory.ofClient(type.name()))),
                null);
    }

    /**
     * Returns a client for the entities in a copy of one shard, which was restored from a backup under another group
     * name.
     *
     * @param group the name under which the shard was restored
     */
    static <S> Entities<S> ofCopy(HostClient client, EntityType<S> type, String group) {
        return new EntityClient<>(
                EntitySchema.of(type),
                EntityShardRouter.toCopy(client.client(group, ShardGroupTypeFactory.ofClient(type.name()))),
                null);
    }

    /**
     * Returns a reference to the entity with the given key. The entity need not exist, and this method sends no
     * request.
     *
     * @throws InvalidKeyException if the key is not 1 to 256 bytes long in UTF-8
     */
    EntityRef<S> of(String key);

    /**
     * Lists the keys and states of the entities, ordered by the UTF-8 bytes of the keys. The shards are read
     * independently, so the result is not a point-in-time view. A page may have fewer than {@code limit} entries if the
     * states are large; continue as long as {@link Page#next} is present. A shard may need several requests, and the
     * timeout applies to each. If concurrent pages take too much of the heap, some fail with a {@code RaftException} of
     * kind {@code OVERLOADED}.
     *
     * @param after the key after which the page starts, or an empty string for the first page
     * @param limit the maximum number of entries
     * @return a future that completes with one page of entities
     * @throws InvalidKeyException if {@code after} is neither empty nor a valid key
     */
    CompletableFuture<Page<String, S>> list(String after, int limit);

    /**
     * Returns a client for the same entities whose requests use the given timeout instead of the {@code requestTimeout}
     * of the host or client.
     */
    Entities<S> withTimeout(Duration timeout);

    /**
     * Returns a client for the same entities whose reads have the given consistency. The default is
     * {@link Consistency#LINEARIZABLE}. Commands and {@link EntityRef#await} are not affected.
     *
     * <p>With {@link Consistency#STALE}, a host serves {@link EntityRef#find}, {@link #list} and {@link #where} from its
     * own replicas, even without a majority. A process without a usable replica asks the leader. A {@link Query} always
     * runs on the leader, and is never stale.
     */
    default Entities<S> withConsistency(Consistency consistency) {
        Objects.requireNonNull(consistency, "consistency");
        return this;
    }

    /**
     * Selects the entities whose state has the given value in a field. This method sends no request. An
     * {@linkplain EntityType#index index} makes the search faster, and does not change its result.
     *
     * @param field the name of a field of the state, or a path through nested records such as {@code customer.id}. The
     *     field must be a string, whole number, boolean, enum, UUID, date or time, or an {@code Optional} of one
     * @param value the value to compare with, or {@code Optional.empty()} to select fields that are empty or null
     * @throws IllegalArgumentException if there is no such field, or if the field or the value has the wrong type
     */
    default Selection<S> where(String field, Object value) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement where");
    }

    /**
     * The entities that {@link Entities#where} has selected. Implementations are thread-safe.
     *
     * @param <S> the type of the entities' state
     */
    interface Selection<S> {
        /**
         * Lists the matching entities in the order of their keys, as {@link Entities#list} does. Without a complete
         * index, each shard is scanned in several requests. The timeout applies to each of them, but does not limit the
         * wait behind other scans. Cancelling the future stops the scan. If a queue of scans is full, the future fails
         * with a {@code RaftException} of kind {@code OVERLOADED}.
         *
         * @param after the key after which the page starts, or an empty string for the first page
         * @param limit the maximum number of entries
         * @return a future that completes with one page of entities
         * @throws InvalidKeyException if {@code after} is neither empty nor a valid key
         */
        CompletableFuture<Page<String, S>> list(String after, int limit);
    }
}
