package dev.coracle.entities;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.internal.client.EntityAdminClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.shard.ShardGroupTypes;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations on the entities of one type: inspecting an entity, listing, retrying or discarding
 * failed timers and messages, and pausing command classes. The application's classes are not needed.
 *
 * <p>If the hosts use {@code certificateRoles}, a client needs an administrator's certificate. Every request is safe to
 * retry, and failed futures complete with a {@code RaftException}. Implementations are thread-safe. Later versions may
 * add methods.
 */
public interface EntityAdmin {
    /** The name that stands for all command classes in {@link #pause}, {@link #resume} and {@link #paused}. */
    String ALL_CLASSES = "*";

    /** Returns the administrative client for an entity type that was added to the given host. */
    static EntityAdmin of(RaftHost host, String type) {
        return new EntityAdminClient(EntityShardRouter.to(host.shards(type, ShardGroupTypes.ofClient(type))));
    }

    /**
     * Returns the administrative client for an entity type, for a process that is not a host. This method blocks while
     * it looks up the type's shards, and throws the same exceptions as {@link HostClient#shards}.
     */
    static EntityAdmin of(HostClient client, String type) {
        return new EntityAdminClient(EntityShardRouter.to(client.shards(type, ShardGroupTypes.ofClient(type))));
    }

    /**
     * Returns the administrative client for a copy of one shard, which was restored from a backup under the name
     * {@code group}.
     */
    static EntityAdmin ofCopy(HostClient client, String type, String group) {
        return new EntityAdminClient(
                EntityShardRouter.toOne(client.client(group, ShardGroupTypes.ofClient(type))::call));
    }

    /**
     * Inspects the entity with the given key, which need not exist.
     *
     * @return a future that completes with the entity's state, timers and parked work in printable form
     */
    CompletableFuture<EntityReport> inspect(String key);

    /**
     * Lists the timers and messages of all shards that have failed or are paused.
     *
     * @param after the ID after which the page starts, or an empty string for the first page
     * @param limit the maximum number of entries
     * @return a future that completes with one page of parked work, keyed by ID
     */
    CompletableFuture<Page<String, ParkedWork>> parked(String after, int limit);

    /**
     * Retries a parked timer or message immediately, even if its command class is paused. Does not wait for the
     * outcome of the retry. If the work caused an automatic pause and now returns, that pause ends.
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

    /**
     * Pauses the timers and messages of a command class in all shards, until {@link #resume} is called. They are parked
     * when they become due, and later messages to the same entity wait behind a parked message. Calls are not affected.
     * The cluster must require level 9.
     *
     * @param commandClass the simple name of the class, or {@link #ALL_CLASSES}
     * @return a future that completes when all shards have stored the pause. If it fails, some shards may be paused
     */
    default CompletableFuture<Void> pause(String commandClass) {
        throw new UnsupportedOperationException("pause");
    }

    /**
     * Ends the pause of a command class in all shards, whether an operator or Coracle paused it. The class remains
     * paused while {@link #ALL_CLASSES} is paused.
     *
     * @param commandClass the simple name of the class, or {@link #ALL_CLASSES} to end every pause
     * @return a future that completes with true if a pause has ended
     */
    default CompletableFuture<Boolean> resume(String commandClass) {
        throw new UnsupportedOperationException("resume");
    }

    /**
     * Lists the command classes that are paused in any shard.
     *
     * @return a future that completes with the sorted names, which may include {@link #ALL_CLASSES}
     */
    default CompletableFuture<List<String>> paused() {
        throw new UnsupportedOperationException("paused");
    }
}
