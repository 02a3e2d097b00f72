package dev.coracle.entities.internal.shard;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.leader.ShardTaskRunner;
import dev.coracle.entities.internal.local.TestShardBatchContext;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;

/** Opens the parts of a shard that only its package sees. */
public final class ShardAccess {
    private ShardAccess() {}

    public static ShardStateMachine onDisk(EntityType<?> type, String group, CrossShardPoisonJobTracker hostSuspects) {
        return new RocksDbShard(EntitySchema.of(type), group, hostSuspects);
    }

    public static RowSource rowsOf(ShardStateMachine shard) {
        return shard.state().queries.applied();
    }

    /** Gives a new shard the rows with which its first leader records the schemas, without using a log entry. */
    public static InMemoryShard withSchemas(InMemoryShard shard) {
        Batch batch =
                (Batch) shard.decide(turn(new ArrayDeque<>(), Instant.EPOCH)).orElseThrow();
        ((RowStore) rowsOf(shard)).write(batch.writes());
        shard.state().load();
        return shard;
    }

    public static TestShardBatchContext turn(Queue<TestShardBatchContext.LocalCall> calls, Instant now) {
        return turn(calls, now, 1, 11);
    }

    public static TestShardBatchContext turn(
            Queue<TestShardBatchContext.LocalCall> calls, Instant now, long term, int level) {
        return new TestShardBatchContext(calls, now, 0) {
            @Override
            public long term() {
                return term;
            }

            @Override
            public int requiredLevel() {
                return level;
            }
        };
    }

    public static ShardTaskRunner tasksOf(ShardStateMachine shard) {
        return shard.state().tasks;
    }
}
