package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.ShardSchemas;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the steps of indexed searches immediately, and passes scans to the {@link ScanQueue}. Used only on the applier
 * thread.
 *
 * <p>A caller can often use an index once a response has told it the schemas of the stored states. The first step of
 * such a search therefore skips the queue, but visits only one state. If the caller continues with the same list of
 * schemas, its search is a scan.
 */
public final class FieldSearchDispatcher {
    private static final int MAX_CONTINUATIONS = 4 * ScanCapacity.MAX_SCANS;

    private final ShardSchemas schemas;
    private final RowSource rows;
    private final FieldIndexMaintainer indexes;

    /**
     * Maps the hash code of the request that would continue a recent scan to the number of the scan's whole steps.
     * Requests carry no scan ID. A collision affects only the queueing.
     */
    private final Map<Integer, Integer> continuations = new LinkedHashMap<>();

    public FieldSearchDispatcher(ShardSchemas schemas, RowSource rows, FieldIndexMaintainer indexes) {
        this.schemas = schemas;
        this.rows = rows;
        this.indexes = indexes;
    }

    public CompletableFuture<ShardResponse> dispatch(FieldSearch search, Duration timeLeft, ScanQueue scans) {
        FieldSearchStep step = new FieldSearchStep(schemas, rows, search, indexes);
        if (step.usesIndex()) {
            return CompletableFuture.completedFuture(step.run(FieldSearchStep.MAX_ROWS));
        }
        Integer earlierSteps = continuations.get(hash(search, search.after()));
        // A flood evicts continuations. Their scans must not then crawl past the queue, one state at a time.
        boolean mayLearn = earlierSteps == null
                && (search.after().isEmpty() || indexes.isUsable(search.field()))
                && indexes.completeIndexOn(search.field()).isPresent()
                && !search.comparable().isEmpty();
        return mayLearn
                ? CompletableFuture.completedFuture(run(search, step, 1))
                : scans.add(search, earlierSteps == null ? 0 : earlierSteps, timeLeft);
    }

    /** Runs a whole step without queueing it. */
    public ShardResponse run(FieldSearch search) {
        return run(search, new FieldSearchStep(schemas, rows, search, indexes), FieldSearchStep.MAX_ROWS);
    }

    private ShardResponse run(FieldSearch search, FieldSearchStep step, int maxRows) {
        ShardResponse response = step.run(maxRows);
        String next = step.next();
        if (next != null) {
            int steps = maxRows == 1 ? 0 : continuations.getOrDefault(hash(search, search.after()), 0) + 1;
            int hash = hash(search, next);
            continuations.remove(hash);
            continuations.put(hash, steps);
            if (continuations.size() > MAX_CONTINUATIONS) {
                continuations.remove(continuations.keySet().iterator().next());
            }
        }
        return response;
    }

    private static int hash(FieldSearch search, String after) {
        return List.of(search.field(), search.valueHash(), search.comparable(), after)
                .hashCode();
    }
}
