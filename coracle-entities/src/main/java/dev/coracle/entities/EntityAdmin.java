package dev.coracle.entities;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.internal.client.AdminClient;
import dev.coracle.entities.internal.client.Router;
import dev.coracle.entities.internal.shard.ShardTypes;
import java.util.concurrent.CompletableFuture;

/**
 * What an operator can do about the entities of one type, without the application's classes. Under {@code certificateRoles} a client needs an
 * administrator's certificate. Futures fail with a {@code RaftException}, and each request may be repeated. Thread-safe. Later versions may add methods.
 */
public interface EntityAdmin {
    /** For a type that was added to this host. */
    static EntityAdmin of(RaftHost host, String type) {
        return new AdminClient(Router.to(host.shards(type, ShardTypes.ofClient(type))));
    }

    /** From another process. Waits and fails like {@link HostClient#shards}. */
    static EntityAdmin of(HostClient client, String type) {
        return new AdminClient(Router.to(client.shards(type, ShardTypes.ofClient(type))));
    }

    /** For a copy of one shard, which was restored under another name. */
    static EntityAdmin ofCopy(HostClient client, String type, String group) {
        return new AdminClient(Router.toOne(client.client(group, ShardTypes.ofClient(type))::call));
    }

    /** Describes an entity, which need not exist. */
    CompletableFuture<EntityReport> inspect(String key);

    /**
     * Lists the parked work of all shards, with its ids as the keys.
     *
     * @param after the id after which to begin; empty for the first page
     */
    CompletableFuture<Page<String, ParkedWork>> parked(String after, int limit);

    /** Ends the pause of parked work, even if it or its class has ended leaders. Tells whether it was parked, and does not wait for its outcome. */
    CompletableFuture<Boolean> repeat(String id);

    /** Drops parked work for good, and tells whether it was parked. The sender of a message gets its refund. */
    CompletableFuture<Boolean> discard(String id);
}
