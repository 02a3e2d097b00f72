package dev.coracle.entities.internal.shard;

import dev.coracle.Codec;
import dev.coracle.StateMachine;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.leader.ScanBudget;
import dev.coracle.entities.internal.rows.InMemoryRowStore;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.UnaryOperator;

/** An entity shard that keeps its rows in memory, for tests, simulations and a host's warm-up. */
public final class InMemoryShard implements ShardStateMachine {
    private static final Codec<List<Batch.Write>> SNAPSHOTS = Codec.list(Codec.records(Batch.Write.class));

    private final InMemoryRowStore rows = new InMemoryRowStore();
    private final ShardState state;

    public InMemoryShard(EntityType<?> type, String group) {
        this(type, group, new CrossShardPoisonJobTracker());
    }

    public InMemoryShard(EntityType<?> type, String group, CrossShardPoisonJobTracker hostSuspects) {
        state = new ShardState(EntitySchema.of(type), group, rows, hostSuspects, new ScanBudget(2));
    }

    /** Creates a shard whose row store is wrapped, so that a test can observe each access or make it fail. */
    public InMemoryShard(EntityType<?> type, String group, UnaryOperator<RowStore> wrapper) {
        state = new ShardState(
                EntitySchema.of(type), group, wrapper.apply(rows), new CrossShardPoisonJobTracker(), new ScanBudget(2));
    }

    @Override
    public ShardState state() {
        return state;
    }

    public List<Batch.Write> rows() {
        return rows.all();
    }

    @Override
    public StateMachine.PinnedState snapshot() {
        List<Batch.Write> pinned = rows.all();
        return out -> out.write(SNAPSHOTS.encode(pinned));
    }

    @Override
    public void restore(InputStream in) throws IOException {
        replaceRows(SNAPSHOTS.decode(in.readAllBytes()));
    }

    public void replaceRows(List<Batch.Write> replacement) {
        rows.clear();
        rows.write(replacement);
        state.load();
    }
}
