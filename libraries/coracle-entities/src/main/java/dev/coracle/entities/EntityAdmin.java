package dev.coracle.entities;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.entities.internal.client.EntityAdminClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.client.ExportImportRequestSender;
import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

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
    String ALL_CLASSES = EntityConstants.ALL_CLASSES;

    /** Returns the administrative client for an entity type that was added to the given host. */
    static EntityAdmin of(RaftHost host, String type) {
        return new EntityAdminClient(EntityShardRouter.to(host.shards(type, ShardGroupTypeFactory.ofClient(type))));
    }

    /**
     * Returns the administrative client for an entity type, for a process that is not a host. This method blocks while
     * it looks up the type's shards, and throws the same exceptions as {@link HostClient#shards}. If no host responds
     * in time, the lookup is tried up to six times.
     */
    static EntityAdmin of(HostClient client, String type) {
        return new EntityAdminClient(ExportImportRequestSender.of(client, type).router());
    }

    /**
     * Returns the administrative client for a copy of one shard. {@code group} is the name under which the copy was
     * restored from a backup.
     */
    static EntityAdmin ofCopy(HostClient client, String type, String group) {
        return new EntityAdminClient(
                EntityShardRouter.toCopy(client.client(group, ShardGroupTypeFactory.ofClient(type))));
    }

    /**
     * Inspects the entity with the given key, which need not exist.
     *
     * @return a future that completes with a printable report of the entity's state, its timers, and its failed or
     *     paused timers and messages
     */
    CompletableFuture<EntityReport> inspect(String key);

    /**
     * Reads the data of one entity as JSON lines, in the same format as an {@linkplain EntityTransfer export}.
     *
     * @return a future that completes with the lines. They contain the entity's state, timers, tasks, table rows,
     *     parked messages and blocked messages. Each of these lists, and each table, is limited to 100 items. If a
     *     table has more rows, a line of the kind {@code moreRows} names that table
     */
    default CompletableFuture<List<String>> inspectAsJson(String key) {
        throw new UnsupportedOperationException("inspectAsJson");
    }

    /**
     * Lists the keys of the entities in the same way as {@link Entities#list}.
     *
     * @param after the key after which the page starts, or an empty string for the first page
     * @param limit the maximum number of entries
     * @return a future that completes with one page of keys, each with the number of its shard
     */
    default CompletableFuture<Page<String, Integer>> keys(String after, int limit) {
        throw new UnsupportedOperationException("keys");
    }

    /**
     * Lists the timers and messages that have failed or are paused, and the tasks that were given up (parked work), across all shards.
     *
     * @param after the {@link ParkedWork#id} after which the page starts, or an empty string for the first page
     * @param limit the maximum number of entries
     * @return a future that completes with one page of timers and messages, keyed by ID
     */
    CompletableFuture<Page<String, ParkedWork>> parked(String after, int limit);

    /**
     * Lists the tasks that are still being retried, because an attempt has failed or because they are suspected of
     * crashing hosts. {@link #parked} does not list these tasks. Pass an ID to {@link #repeat} to end a task's backoff, or
     * to {@link #discard} to delete the task without running its fallback.
     *
     * @param after the {@link ParkedWork#id} after which the page starts, or an empty string for the first page
     * @param limit the maximum number of entries
     * @return a future that completes with one page of tasks from all shards, keyed by ID
     */
    default CompletableFuture<Page<String, ParkedWork>> failingTasks(String after, int limit) {
        throw new UnsupportedOperationException("failingTasks");
    }

    /**
     * Immediately retries a timer or message that was parked because it failed or was paused. The retry runs even if
     * the command class is paused. This method does not wait for the outcome of the retry.
     *
     * <p>Coracle may have paused the command class automatically because of this timer or message. That pause is lifted
     * if the retried command runs to its end.
     *
     * @param id the {@link ParkedWork#id} from {@link #parked} or {@link #failingTasks}
     * @return a future that completes with true if parked work or a failing task had this ID
     */
    CompletableFuture<Boolean> repeat(String id);

    /**
     * Permanently discards a failed or paused (parked) timer or message. If a discarded message has a compensating
     * command, that command runs on the sender.
     *
     * @param id the {@link ParkedWork#id} from {@link #parked} or {@link #failingTasks}
     * @return a future that completes with true if parked work or a failing task had this ID
     */
    CompletableFuture<Boolean> discard(String id);

    /**
     * Pauses all timers and messages whose command has the given class, in all shards, until {@link #resume} is called.
     * Commands that clients call directly are not affected.
     *
     * <p>The name of a {@linkplain Task task type} pauses the tasks of that type instead, and {@link #ALL_CLASSES} also pauses
     * all tasks. Attempts that are already running continue.
     *
     * <p>When a paused timer or message becomes due, it is set aside as {@link ParkedWork} instead of being run. A paused
     * message also blocks later messages to the same entity.
     *
     * @param commandClass the simple name of the class, or {@link #ALL_CLASSES}
     * @return a future that completes when all shards have stored the pause. If it fails, some shards may be paused
     */
    default CompletableFuture<Void> pause(String commandClass) {
        throw new UnsupportedOperationException("pause");
    }

    /**
     * Resumes a paused command class in all shards, so that its timers and messages run again. It does not matter
     * whether an operator or Coracle paused the class. If you have paused {@link #ALL_CLASSES}, you must also resume
     * with that value.
     *
     * @param commandClass the simple name of the class, or {@link #ALL_CLASSES} to end every pause
     * @return a future that completes with true if a pause has ended
     */
    default CompletableFuture<Boolean> resume(String commandClass) {
        throw new UnsupportedOperationException("resume");
    }

    /**
     * Lists the command classes whose timers and messages are paused in at least one shard.
     *
     * @return a future that completes with the sorted class names, which may include {@link #ALL_CLASSES}
     */
    default CompletableFuture<List<String>> paused() {
        throw new UnsupportedOperationException("paused");
    }

    /**
     * Rewrites the stored states, table rows and timers of all entities in the schemas of the running version, while
     * the shards keep serving. Call this method after all hosts run that version. If the migration is interrupted,
     * calling the method again continues the migration. Canceling the future stops the migration.
     *
     * @param progress receives a report after each step, and must return quickly
     * @return a future that completes with the final report, which tells whether the schema changes declared in the
     *     {@code EntityType} can be deleted
     */
    default CompletableFuture<MigrationReport> migrate(Consumer<MigrationReport> progress) {
        throw new UnsupportedOperationException("migrate");
    }
}
