package dev.coracle.entities.internal.client;

import dev.coracle.RaftException;
import dev.coracle.entities.MigrationReport;
import dev.coracle.entities.internal.format.MigrationProgress;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Migrates the shards of an entity type one after another, in steps of one request each. Each shard stores its own
 * progress. A step can therefore be retried, and another client can resume an interrupted migration.
 */
final class ShardMigrationDriver {
    /**
     * The maximum number of consecutive retries of a migration step. A step may fail, for example, because the shard's
     * leader crashed.
     */
    private static final int MAX_FAILURES = 2;

    private static final int MAX_LISTED_FAILURES = 20;

    private final EntityShardRouter router;
    private final Consumer<MigrationReport> listener;
    private final Map<Integer, MigrationProgress> progress = new TreeMap<>();

    ShardMigrationDriver(EntityShardRouter router, Consumer<MigrationReport> listener) {
        this.router = router;
        this.listener = listener;
    }

    CompletableFuture<MigrationReport> start() {
        CompletableFuture<MigrationProgress> first = request(0);
        // Create the result from the request's future. Waiting for a plain CompletableFuture would hang a simulation.
        CompletableFuture<MigrationReport> result = first.newIncompleteFuture();
        follow(first, 0, 0, result);
        return result;
    }

    private CompletableFuture<MigrationProgress> request(int shard) {
        return router.request(
                shard,
                new ShardRequest.Migrate(),
                Mode.ADMINISTRATION,
                null,
                answer -> MigrationProgress.CODEC.decode(answer.orThrow()));
    }

    private void follow(
            CompletableFuture<MigrationProgress> step,
            int shard,
            int failures,
            CompletableFuture<MigrationReport> result) {
        var unused = step.handle((next, thrown) -> {
                    if (thrown == null) {
                        onProgress(shard, next, result);
                    } else if (failures < MAX_FAILURES
                            && RaftException.of(thrown).certainty() != RaftException.Certainty.NOT_DONE) {
                        follow(request(shard), shard, failures + 1, result);
                    } else {
                        result.completeExceptionally(thrown);
                    }
                    return true;
                })
                .exceptionally(result::completeExceptionally);
    }

    private void onProgress(int shard, MigrationProgress step, CompletableFuture<MigrationReport> result) {
        progress.put(shard, step);
        int next = step.isFinished() ? shard + 1 : shard;
        MigrationReport report = new MigrationReport(
                router.shards(),
                next,
                progress.values().stream().mapToLong(MigrationProgress::scanned).sum(),
                progress.values().stream()
                        .mapToLong(MigrationProgress::rewritten)
                        .sum(),
                progress.values().stream().mapToLong(MigrationProgress::failed).sum(),
                progress.values().stream()
                        .flatMap(each -> each.failures().stream())
                        .limit(MAX_LISTED_FAILURES)
                        .toList(),
                progress.values().stream()
                        .filter(MigrationProgress::isFinished)
                        .flatMap(each -> each.remaining().stream())
                        .distinct()
                        .toList());
        listener.accept(report);
        if (next == router.shards()) {
            result.complete(report);
        } else if (!result.isDone()) {
            follow(request(next), next, 0, result);
        }
    }
}
