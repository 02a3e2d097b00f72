package dev.coracle.entities.internal.shard;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.leader.EntityQueryHandler;
import dev.coracle.entities.internal.leader.FieldIndexMaintainer;
import dev.coracle.entities.internal.leader.FieldSearchDispatcher;
import dev.coracle.entities.internal.leader.ScanBudget;
import dev.coracle.entities.internal.leader.ScanQueue;
import dev.coracle.entities.internal.leader.ShardBatchBuilder;
import dev.coracle.entities.internal.leader.ShardTaskRunner;
import dev.coracle.entities.internal.leader.StateChangeFeed;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.rule.EntityHandlerRunner;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.services.UnitTestShardEnvironment;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.raft.Check;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one shard replica. Applying a log entry runs no application code, and makes a single write to
 * the row store.
 */
public final class ShardState {
    /** A pass-through codec, since the events and messages in a batch are already encoded. */
    private static final Codec<byte[]> ENCODED = Codec.of(bytes -> bytes, byte[]::clone);

    private static final byte[] SCHEMA_HISTORY = RowKeys.schemaHistory();

    public final ShardSchemas schemas;
    final FieldIndexMaintainer indexes;
    private final String group;
    private final RowStore rows;
    private final CrossShardPoisonJobTracker hostSuspects;
    private final ScanBudget scanBudget;
    private final FieldSearchDispatcher searches;

    // These fields are assigned only by setEnvironment, before the replica starts.
    ShardBatchBuilder batcher;
    EntityQueryHandler queries;
    StateChangeFeed changes;
    ShardTaskRunner tasks;
    private DecidingStateMachine.Environment environment;

    /** Null in a shard without a host, where scans run immediately. */
    private @Nullable ScanQueue scans;

    /** A cached copy of the shard's metadata row. */
    private volatile ShardMetadata metadata = ShardMetadata.NONE;

    ShardState(
            EntitySchema<?> schema,
            String group,
            RowStore rows,
            CrossShardPoisonJobTracker hostSuspects,
            ScanBudget scanBudget) {
        this.group = group;
        this.rows = rows;
        this.hostSuspects = hostSuspects;
        schemas = new ShardSchemas(schema);
        indexes = new FieldIndexMaintainer(schemas, rows);
        this.scanBudget = scanBudget;
        searches = new FieldSearchDispatcher(schemas, rows, indexes);
        setEnvironment(UnitTestShardEnvironment.empty());
    }

    void setEnvironment(DecidingStateMachine.Environment environment) {
        this.environment = environment;
        ServiceAndTaskHandlerRegistry services = environment
                .attachment(ServiceAndTaskHandlerRegistry.class)
                .orElseGet(ServiceAndTaskHandlerRegistry::new);
        EntityHandlerRunner<?> handlers =
                new EntityHandlerRunner<>(schemas.type, schemas, group, services, environment::uniqueId);
        tasks = new ShardTaskRunner(schemas, group, rows, environment, services);
        batcher = new ShardBatchBuilder(schemas, group, handlers, services, tasks, rows, indexes, hostSuspects);
        queries = new EntityQueryHandler(schemas, handlers, rows, searches);
        changes = new StateChangeFeed(environment);
    }

    void setApplier(Executor applier, Function<FieldSearch, ShardResponse> runner) {
        scans = new ScanQueue(environment, applier, scanBudget, runner, search -> indexes.explainScan(search.field()));
    }

    CompletableFuture<ShardResponse> search(FieldSearch search, Duration timeLeft) {
        return scans == null
                ? CompletableFuture.completedFuture(searches.run(search))
                : searches.dispatch(search, timeLeft, scans);
    }

    public ShardMetadata head() {
        return metadata;
    }

    /**
     * Reads the shard's metadata row into the cache. Called after the row store has been opened or its contents have
     * been replaced.
     */
    void load() {
        metadata = Objects.requireNonNullElse(rows.get(RowKeys.head(), ShardMetadata.CODEC), ShardMetadata.NONE);
        schemas.load(rows);
        indexes.load();
        changes.reset();
        hostSuspects.note(group, metadata.progress());
    }

    void close() {
        hostSuspects.note(group, ShardCountersAndCursors.NONE);
        if (scans != null) {
            scans.clear();
        }
    }

    void apply(ShardRequest input, Effects<ShardRequest> effects) {
        long index = effects.entry().index();
        Check.that(
                index > Math.max(metadata.basis(), metadata.receivedIndex()),
                "entry %d is not newer than the rows",
                index);
        if (input instanceof Letter letter) {
            byte[] value = RowValueFormats.LETTER.encode(letter);
            ShardMetadata next = new ShardMetadata(
                    metadata.basis(),
                    index,
                    metadata.receivedBytes() + value.length,
                    metadata.progress(),
                    metadata.received() + 1);
            rows.addMessage(rowOf(next), new Batch.Write(RowKeys.inbox(index), value));
            metadata = next;
        } else {
            accept((Batch) input, index, effects);
        }
    }

    private void accept(Batch batch, long index, Effects<ShardRequest> effects) {
        Check.that(
                batch.basis() <= metadata.basis(),
                "this replica lacks the batch of entry %d, since its last is that of entry %d. Replace the replica, and skip no entry",
                batch.basis(),
                metadata.basis());
        if (batch.basis() < metadata.basis()) {
            throw new CommandRefusedException("another batch has changed the shard since the command ran");
        }
        if (!effects.areActive()) {
            throw new CommandRefusedException(
                    "the shard's effects have not begun; do not set effectsSince for entities");
        }
        write(
                batch.writes(),
                new ShardMetadata(
                        index,
                        metadata.receivedIndex(),
                        metadata.receivedBytes(),
                        batch.progress(),
                        metadata.received()));
        for (Batch.Write write : batch.writes()) {
            if (Arrays.equals(write.key(), SCHEMA_HISTORY)) {
                long version = schemas.recorded().history.current();
                schemas.load(rows);
                if (scans != null && schemas.recorded().history.current() != version) {
                    // On the leader, commands and scans have both waited for this batch.
                    scans.yieldToCommands();
                }
            }
        }
        hostSuspects.note(group, batch.progress());
        scanBudget.onBatch(environment.nanoTime());
        tasks.onApplied(batch);
        indexes.onApplied(batch);
        changes.onApplied(batch);
        Map<String, Topic<byte[]>> topics = new HashMap<>();
        for (Batch.Emit emit : batch.events()) {
            effects.emit(topics.computeIfAbsent(emit.topic(), name -> Topic.of(name, ENCODED)), emit.event());
        }
        for (Batch.Send send : batch.messages()) {
            effects.send(
                    new Recipient<>(send.shards(), send.type(), ENCODED, letter -> 0, -1).of(send.key()),
                    send.letter());
        }
    }

    private void write(List<Batch.Write> writes, ShardMetadata next) {
        List<Batch.Write> all = new ArrayList<>(writes.size() + 1);
        all.add(rowOf(next));
        all.addAll(writes);
        rows.write(all);
        metadata = next;
    }

    private static Batch.Write rowOf(ShardMetadata metadata) {
        return new Batch.Write(RowKeys.head(), ShardMetadata.CODEC.encode(metadata));
    }
}
