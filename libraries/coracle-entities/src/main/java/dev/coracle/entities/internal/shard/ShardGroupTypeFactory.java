package dev.coracle.entities.internal.shard;

import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.schema.EntitySchema;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** Creates the {@link GroupType} that runs the shards of an entity type. */
public final class ShardGroupTypeFactory {
    /**
     * The name of the group that is currently retrying a timer or message suspected of causing a crash, or the empty
     * string if no group is. The field is shared by all entity types, because a crash ends the whole JVM.
     */
    private static final AtomicReference<String> RETRYING_GROUP = new AtomicReference<>("");

    private ShardGroupTypeFactory() {}

    public static GroupType<ShardRequest, ShardResponse, ShardStateMachine> onDisk(EntityType<?> type) {
        CrossShardPoisonJobTracker hostSuspects = new CrossShardPoisonJobTracker(RETRYING_GROUP);
        return of(type, group -> new RocksDbShard(EntitySchema.of(type), group, hostSuspects));
    }

    /** Returns a group type that uses the given state machines, such as {@link InMemoryShard}s in a simulation. */
    public static GroupType<ShardRequest, ShardResponse, ShardStateMachine> of(
            EntityType<?> type, Function<String, ShardStateMachine> machines) {
        return named(type.name(), machines).replicas(EntitySchema.of(type).replicaCount());
    }

    /** Returns a group type for clients only. It needs neither the application's classes nor RocksDB. */
    public static GroupType<ShardRequest, ShardResponse, ShardStateMachine> ofClient(String name) {
        return named(name, group -> {
            throw new IllegalStateException("a client runs no shard");
        });
    }

    private static GroupType<ShardRequest, ShardResponse, ShardStateMachine> named(
            String name, Function<String, ShardStateMachine> machines) {
        return GroupType.<ShardRequest, ShardResponse, ShardStateMachine>of(
                        name, machines, ShardRequest.CODEC, ShardResponse.CODEC)
                .maxEntryBytes(Batch.MAX_BYTES)
                .commandCheck(ShardGroupTypeFactory::checkMessage);
    }

    /**
     * Refuses any input that is not a message from an entity. The framework already rejects commands that are proposed
     * directly to a shard. This check is still needed because another Raft group could send any kind of input as a
     * message.
     */
    private static void checkMessage(ShardRequest input) {
        if (!(input instanceof Letter)) {
            throw new CommandRefusedException(
                    "a shard of entities takes only calls, and the messages of other entities");
        }
    }
}
