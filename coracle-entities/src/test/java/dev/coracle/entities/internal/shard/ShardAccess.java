package dev.coracle.entities.internal.shard;

import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.leader.Neighbours;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.Schema;

/** Opens the parts of a shard that only its package sees. */
public final class ShardAccess {
    private ShardAccess() {}

    public static ShardMachine onDisk(EntityType<?> type, String group, Neighbours neighbours) {
        return new RocksShard(Schema.of(type), group, neighbours);
    }

    public static RowSource rowsOf(ShardMachine shard) {
        return shard.state().queries.applied();
    }
}
