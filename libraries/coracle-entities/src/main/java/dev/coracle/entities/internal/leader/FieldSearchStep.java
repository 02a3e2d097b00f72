package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.FieldIndex;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.leader.FieldIndexMaintainer.CompleteIndex;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.ShardSchemas;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Runs one step of a search on a replica's applied rows. The step is bounded, because commands wait for it. */
final class FieldSearchStep {
    static final int MAX_ROWS = 2048;

    /** Limits the states that a step rules out. */
    private static final int MAX_SKIPPED_BYTES = 1 << 20;

    /** Limits the states that the caller must compare, because it holds them in memory while it pauses. */
    private static final int MAX_UNCOMPARED_BYTES = 64 << 10;

    /** Limits the returned states whose schema is not the caller's, because the shard may have to convert each one. */
    private static final int MAX_CONVERSIONS = 512;

    private final ShardSchemas schemas;
    private final RowSource rows;
    private final FieldSearch search;
    private final List<Long> comparable;
    private final StoredFieldReader field;
    private final ResponseEncoder encoder;
    private final List<ShardRowPage.Item> candidates = new ArrayList<>();
    private final Optional<CompleteIndex> complete;

    /** The IDs of the schemas that stored states may have, other than the comparable ones. */
    private final List<Long> others;

    private int rowsLeft;
    private int matches;
    private int conversions;
    private long bytes;
    private long skippedBytes;
    private long uncomparedBytes;
    private @Nullable String next;

    FieldSearchStep(ShardSchemas schemas, RowSource rows, FieldSearch search, FieldIndexMaintainer indexes) {
        this.schemas = schemas;
        this.rows = rows;
        this.search = search;
        // The history may know of a conversion that the caller cannot see in the two schemas.
        comparable = search.comparable().stream()
                .filter(StoredFieldReader.isUnconverted(schemas.recorded(), search.field(), search.schema()))
                .toList();
        field = new StoredFieldReader(schemas, search.field());
        encoder = ResponseEncoder.ofStates(
                schemas, new ShardRequest.ListStates(search.after(), search.limit(), 0, search.schema()));
        complete = indexes.completeIndexOn(search.field());
        others = complete.map(index -> index.schemaIds().stream())
                .orElseGet(() -> schemas.recorded().history.entries().stream()
                        .filter(entry -> entry.isLive()
                                && !entry.isUntagged()
                                && entry.role().equals(SchemaHistory.STATE))
                        .map(SchemaHistory.Entry::schemaId))
                .filter(id -> !comparable.contains(id))
                .toList();
    }

    boolean usesIndex() {
        return complete.isPresent() && others.isEmpty();
    }

    /** Returns the key after which the search continues, or null if it has reached the end of the shard. */
    @Nullable
    String next() {
        return next;
    }

    ShardResponse run(int maxRows) {
        rowsLeft = maxRows;
        List<byte[]> otherSchemas = others.stream()
                .map(schemas.recorded().schemas::get)
                .filter(Objects::nonNull)
                .map(schema -> schema.bytes)
                .toList();
        return encoder.wrap(() -> {
            complete.map(CompleteIndex::index)
                    .filter(index -> usesIndex())
                    .ifPresentOrElse(this::scanIndex, () -> scan(RowKeys.all(RowKeys.STATE), this::visit));
            return FieldSearch.Candidates.CODEC.encode(new FieldSearch.Candidates(candidates, next, otherSchemas));
        });
    }

    private void scanIndex(FieldIndex index) {
        byte[] prefix = index.prefix(search.valueHash());
        scan(prefix, (indexKey, empty) -> {
            byte[] key = RowKeys.state(RowKeys.textAt(indexKey, prefix.length));
            byte[] row = rows.get(key);
            if (row != null) {
                visit(key, row);
            }
        });
    }

    /** Visits rows whose keys consist of the prefix and an entity's key, until the step reaches one of its limits. */
    private void scan(byte[] prefix, BiConsumer<byte[], byte[]> visitor) {
        rows.scan(RowKeys.after(RowKeys.with(prefix, search.after())), RowKeys.end(prefix), false, (key, row) -> {
            visitor.accept(key, row);
            if (--rowsLeft == 0
                    || matches == search.limit()
                    || bytes >= ShardRowPage.FULL_BYTES
                    || skippedBytes >= MAX_SKIPPED_BYTES
                    || uncomparedBytes >= MAX_UNCOMPARED_BYTES
                    || conversions == MAX_CONVERSIONS) {
                next = RowKeys.textAt(key, prefix.length);
            }
            return next == null;
        });
    }

    private void visit(byte[] key, byte[] row) {
        SchemaTaggedValue state = StoredFieldReader.stateIn(row);
        long hash = comparable.contains(state.schemaId()) ? field.hashIn(state) : 0;
        if (hash == 0 || hash == search.valueHash()) {
            byte[] value = encoder.encode(state.bytes());
            candidates.add(new ShardRowPage.Item(key, value));
            matches += hash == 0 ? 0 : 1;
            conversions += state.schemaId() == search.schema() ? 0 : 1;
            uncomparedBytes += hash == 0 ? row.length : 0;
            bytes += key.length + value.length;
        } else {
            skippedBytes += row.length;
        }
    }
}
