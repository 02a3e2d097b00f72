package dev.coracle.entities;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.internal.client.AdminClient;
import dev.coracle.entities.internal.client.Router;
import dev.coracle.entities.internal.shard.ShardTypes;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations on the entities of one type: inspecting an entity, and listing, retrying or discarding
 * failed timers and messages. The application's classes are not needed.
 *
 * <p>If the hosts use {@code certificateRoles}, a client needs an administrator's certificate. Every request is safe to
 * retry, and failed futures complete with a {@code RaftException}. Implementations are thread-safe. Later versions may
 * add methods.
 */
public interface EntityAdmin {
    /** Returns the administrative client for an entity type that was added to the given host. */
    static EntityAdmin of(RaftHost host, String type) {
        return new AdminClient(Router.to(host.shards(type, ShardTypes.ofClient(type))));
    }

    /**
     * Returns the administrative client for an entity type, for a process that is not a host. This method blocks while
     * it looks up the type's shards, and throws the same exceptions as {@link HostClient#shards}.
     */
    static EntityAdmin of(HostClient client, String type) {
        return new AdminClient(Router.to(client.shards(type, ShardTypes.ofClient(type))));
    }

    /**
     * Returns the administrative client for a copy of one shard, which was restored from a backup under the name
     * {@code group}.
     */
    static EntityAdmin ofCopy(HostClient client, String type, String group) {
        return new AdminClient(Router.toOne(client.client(group, ShardTypes.ofClient(type))::call));
    }

    /**
     * Inspects the entity with the given key, which need not exist.
     *
     * @return a future that completes with the entity's state, timers and parked work in printable form
     */
    CompletableFuture<EntityReport> inspect(String key);

    /**
     * Lists the timers and messages of all shards that have failed and are waiting for a retry.
     *
     * @param after the ID after which the page starts, or an empty string for the first page
     * @param limit the maximum number of entries
     * @return a future that completes with one page of parked work, keyed by ID
     */
    CompletableFuture<Page<String, ParkedWork>> parked(String after, int limit);

    /**
     * Retries a parked timer or message immediately, even if it or its command class is suspected of crashing leaders.
     * Does not wait for the outcome of the retry.
     *
     * @param id the {@link ParkedWork#id} of the timer or message
     * @return a future that completes with true if work with this ID was parked
     */
    CompletableFuture<Boolean> repeat(String id);

    /**
     * Permanently discards a parked timer or message. If a discarded message has a compensating command (refund), that
     * command runs on the sender.
     *
     * @param id the {@link ParkedWork#id} of the timer or message
     * @return a future that completes with true if work with this ID was parked
     */
    CompletableFuture<Boolean> discard(String id);
}
