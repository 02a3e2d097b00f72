package dev.coracle.entities.internal.shard;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;

/** Creates shards for tests that write rows directly. */
final class BareShards {
    sealed interface Request {}

    record Nothing() implements Request, Command<String, Void> {
        @Override
        public Void run(Entity<String> entity) {
            return null;
        }
    }

    private BareShards() {}

    static RocksDbShard onDisk() {
        return (RocksDbShard) ShardAccess.onDisk(
                EntityType.of("rows", String.class, Request.class), "rows/0", new CrossShardPoisonJobTracker());
    }
}
