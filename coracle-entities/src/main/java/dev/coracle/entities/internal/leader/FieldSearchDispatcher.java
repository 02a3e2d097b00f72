package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.ShardSchemas;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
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
    private static final int MAX_CONTINUATIONS = 4 * ScanQueue.MAX_STEPS;

    private final ShardSchemas schemas;
    private final RowSource rows;
    private final FieldIndexMaintainer indexes;

    /** The hash codes of the requests that would continue the recent scans. A collision merely queues a first step. */
    private final Set<Integer> continuations = new LinkedHashSet<>();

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
        boolean mayLearn = indexes.completeIndexOn(search.field()).isPresent()
                && !search.comparable().isEmpty()
                && !continuations.contains(hash(search, search.after()));
        return mayLearn ? CompletableFuture.completedFuture(run(search, step, 1)) : scans.add(search, timeLeft);
    }

    /** Runs a whole step without queueing it. */
    public ShardResponse run(FieldSearch search) {
        return run(search, new FieldSearchStep(schemas, rows, search, indexes), FieldSearchStep.MAX_ROWS);
    }

    private ShardResponse run(FieldSearch search, FieldSearchStep step, int maxRows) {
        ShardResponse response = step.run(maxRows);
        String next = step.next();
        if (next != null) {
            Integer hash = hash(search, next);
            continuations.remove(hash);
            continuations.add(hash);
            if (continuations.size() > MAX_CONTINUATIONS) {
                continuations.remove(continuations.iterator().next());
            }
        }
        return response;
    }

    private static int hash(FieldSearch search, String after) {
        return List.of(search.field(), search.valueHash(), search.comparable(), after)
                .hashCode();
    }
}
