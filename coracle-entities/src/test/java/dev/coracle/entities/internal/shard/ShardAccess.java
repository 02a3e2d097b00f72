package dev.coracle.entities.internal.shard;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.leader.PoisonJobCoordinator;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.EntitySchema;

/** Opens the parts of a shard that only its package sees. */
public final class ShardAccess {
    private ShardAccess() {}

    public static ShardStateMachine onDisk(EntityType<?> type, String group, PoisonJobCoordinator neighbours) {
        return new RocksShard(EntitySchema.of(type), group, neighbours);
    }

    public static RowSource rowsOf(ShardStateMachine shard) {
        return shard.state().queries.applied();
    }
}
