package dev.coracle.entities;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.Router;
import dev.coracle.entities.internal.schema.Schema;
import dev.coracle.entities.internal.shard.ShardTypes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The entities of one type. It ends with its host or client. Thread-safe. Later versions may add methods.
 *
 * @param <S> the state
 */
public interface Entities<S> {
    /** The key of an entity or a row, or a timer's name, breaks the rules. Inside a rule, this becomes the cause of the call's failure. Keys often come from an application's callers, who may be shown the text. */
    final class InvalidKeyException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        /** Creates one. */
        public InvalidKeyException(String message) {
            super(message);
        }
    }

    /**
     * The entities as a host reaches them.
     *
     * @throws IllegalArgumentException unless the type was {@linkplain EntityType#addTo added} to the host
     */
    static <S> Entities<S> of(RaftHost host, EntityType<S> type) {
        return new EntityClient<>(
                Schema.of(type), Router.to(host.shards(type.name(), ShardTypes.ofClient(type.name()))), null);
    }

    /** The entities as another process reaches them. Waits and fails like {@link HostClient#shards}. */
    static <S> Entities<S> of(HostClient client, EntityType<S> type) {
        return new EntityClient<>(
                Schema.of(type), Router.to(client.shards(type.name(), ShardTypes.ofClient(type.name()))), null);
    }

    /** The entities in a copy of one shard, which was restored under another name. */
    static <S> Entities<S> ofCopy(HostClient client, EntityType<S> type, String group) {
        return new EntityClient<>(
                Schema.of(type), Router.toOne(client.client(group, ShardTypes.ofClient(type.name()))::call), null);
    }

    /**
     * The entity with a key, which need not exist. Asks nobody.
     *
     * @throws InvalidKeyException unless the key has 1 to 256 bytes in UTF-8
     */
    EntityRef<S> of(String key);

    /**
     * Lists keys and states in the order of the keys' UTF-8. Each shard is read at a moment of its own. Large states make a page shorter, so go on
     * while it has a {@link Page#next}.
     *
     * @param after the key after which to begin; empty for the first page
     * @throws InvalidKeyException if no entity can have that key
     */
    CompletableFuture<Page<String, S>> list(String after, int limit);

    /** The same entities with another timeout than the {@code requestTimeout} of the host or client. */
    Entities<S> withTimeout(Duration timeout);
}
