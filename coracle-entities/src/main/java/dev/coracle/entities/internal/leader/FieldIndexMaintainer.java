package dev.coracle.entities.internal.leader;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.FieldIndex;
import dev.coracle.entities.internal.format.FieldIndex.Phase;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.rows.UncommittedRowOverlay;
import dev.coracle.entities.internal.schema.RecordedSchemas;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.StateField;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds, updates and drops a shard's indexes in the leader's batches. */
public final class FieldIndexMaintainer {
    private static final int ROWS_PER_STEP = 256;
    private static final byte[] EMPTY = {};
    private static final byte[] LIST_ROW = FieldIndex.listRow();

    private final ShardSchemas schemas;
    private final RowSource applied;
    private final Map<String, StoredFieldReader> readers = new HashMap<>();

    /** The indexes that the applied rows list. */
    private volatile List<FieldIndex> stored = List.of();

    private volatile boolean lacksLevel;

    public FieldIndexMaintainer(ShardSchemas schemas, RowSource applied) {
        this.schemas = schemas;
        this.applied = applied;
    }

    public void load() {
        stored = Objects.requireNonNullElse(applied.get(LIST_ROW, FieldIndex.LIST), List.of());
    }

    public void onApplied(Batch batch) {
        for (Batch.Write write : batch.writes()) {
            if (Arrays.equals(write.key(), LIST_ROW)) {
                load();
            }
        }
    }

    Optional<FieldIndex> completeIndexOn(String field) {
        return stored.stream()
                .filter(index -> index.field().equals(field) && index.phase() == Phase.COMPLETE)
                .findFirst();
    }

    /**
     * Makes a new batch update the declared indexes whenever it changes a state. The same batch marks all other indexes
     * as dropped, and gets one step of building or dropping.
     */
    void begin(UncommittedRowOverlay rows, DecidingStateMachine.Turn<?, ?> turn) {
        List<String> declared = schemas.type.indexedFields();
        if (declared.isEmpty() && stored.isEmpty()) {
            return;
        }
        lacksLevel = turn.requiredLevel() < FieldIndex.LEVEL;
        List<FieldIndex> indexes = new ArrayList<>(stored);
        indexes.replaceAll(index -> declared.contains(index.field()) || index.phase() == Phase.DROPPING
                ? index
                : index.at(Phase.DROPPING, index.prefix(), 0));
        for (String field : declared) {
            if (!lacksLevel && indexes.stream().noneMatch(index -> index.field().equals(field))) {
                indexes.add(
                        new FieldIndex(field, StateField.hash(field), Phase.BUILDING, RowKeys.all(RowKeys.STATE), 0));
            }
        }
        if (!turn.isHeld()) {
            advanceFirstUnfinished(indexes, rows);
        }
        if (!indexes.equals(stored)) {
            rows.add(new Batch.Write(LIST_ROW, indexes.isEmpty() ? null : FieldIndex.LIST.encode(indexes)));
        }
        indexes.removeIf(index -> index.phase() == Phase.DROPPING);
        if (!indexes.isEmpty()) {
            rows.beforeStateWrite(write -> {
                byte[] before = rows.get(write.key());
                indexes.forEach(index -> update(index, write.key(), before, write.value(), rows));
            });
        }
    }

    private void advanceFirstUnfinished(List<FieldIndex> indexes, UncommittedRowOverlay rows) {
        FieldIndex index = indexes.stream()
                .filter(each -> each.phase() != Phase.COMPLETE)
                .findFirst()
                .orElse(null);
        if (index == null) {
            return;
        }
        boolean builds = index.phase() == Phase.BUILDING;
        byte[] cursor = index.cursor();
        byte[] end = RowKeys.end(builds ? RowKeys.all(RowKeys.STATE) : index.prefix());
        ShardRowPage page = rows.list(cursor, end, false, ROWS_PER_STEP, ShardRowPage.FULL_BYTES, (key, row) -> row);
        for (ShardRowPage.Item item : page.items()) {
            if (builds) {
                update(index, item.row(), null, item.value(), rows);
            } else {
                rows.delete(item.row());
            }
            cursor = RowKeys.after(item.row());
        }
        int position = indexes.indexOf(index);
        if (page.hasMore()) {
            indexes.set(
                    position,
                    index.at(
                            index.phase(),
                            cursor,
                            index.visited() + page.items().size()));
        } else if (builds) {
            indexes.set(position, index.at(Phase.COMPLETE, EMPTY, 0));
        } else {
            indexes.remove(position);
        }
    }

    private void update(
            FieldIndex index,
            byte[] stateKey,
            byte @Nullable [] before,
            byte @Nullable [] after,
            UncommittedRowOverlay rows) {
        StoredFieldReader reader = readers.computeIfAbsent(index.field(), path -> new StoredFieldReader(schemas, path));
        long oldHash = before == null ? 0 : reader.hashIn(StoredFieldReader.stateIn(before));
        long newHash = after == null ? 0 : reader.hashIn(StoredFieldReader.stateIn(after));
        if (oldHash == newHash) {
            return;
        }
        String entity = RowKeys.textAt(stateKey, 1);
        if (oldHash != 0) {
            rows.delete(RowKeys.with(index.prefix(oldHash), entity));
        }
        if (newHash != 0) {
            rows.put(RowKeys.with(index.prefix(newHash), entity), EMPTY);
        }
    }

    /** Describes each declared index that searches cannot use. May be called from any thread. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        for (String field : schemas.type.indexedFields()) {
            String problem = problemOf(field);
            if (problem != null) {
                warnings.add("searches by \"" + field + "\" scan the shard, because the index " + problem);
            }
        }
        return warnings;
    }

    private @Nullable String problemOf(String path) {
        if (completeIndexOn(path).isEmpty()) {
            long visited = stored.stream()
                    .filter(index -> index.field().equals(path) && index.phase() == Phase.BUILDING)
                    .mapToLong(FieldIndex::visited)
                    .sum();
            return lacksLevel
                    ? "needs level 10. Upgrade all hosts, and run `coracle cluster require --level 10`"
                    : "is being built (" + visited + " entities so far)";
        }
        RecordedSchemas recorded = schemas.recorded();
        StateField field = StateField.of(schemas.own.state.schema, path);
        List<Long> converted = StoredFieldReader.convertedSchemas(recorded, path);
        return StoredFieldReader.liveStateSchemas(recorded).stream()
                        .allMatch(entry -> !entry.isUntagged()
                                && !converted.contains(entry.schemaId())
                                && field.isReadUnchanged(recorded.schemaOf(entry), schemas.own.state))
                ? null
                : "does not cover values that need a conversion. Run `coracle entities migrate`";
    }
}
