package dev.coracle.entities.internal.client;

import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityReport;
import dev.coracle.entities.MigrationReport;
import dev.coracle.entities.Page;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.json.ExportLineJsonMapper;
import dev.coracle.entities.internal.schema.EntityValueCodec;
import dev.coracle.internal.extension.DecidingStateMachine.Mode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Implements {@link EntityAdmin} by sending requests to the shards' leaders. */
public record EntityAdminClient(EntityShardRouter router) implements EntityAdmin {
    @Override
    public CompletableFuture<EntityReport> inspect(String key) {
        return send(
                key,
                new ShardRequest.Inspect(key, EntityValueCodec.REPORTS.checksum()),
                answer -> EntityValueCodec.REPORTS.read(answer.orThrow(), answer));
    }

    @Override
    public CompletableFuture<List<String>> inspectAsJson(String key) {
        return send(
                        EntityStringValidator.entityKey(key),
                        new ExportImportRequest.ReadStatus(),
                        answer -> ExportImportRequest.Status.CODEC.decode(answer.orThrow()))
                .thenCompose(status -> send(
                                key,
                                new ExportImportRequest.ShowEntity(status.version(), key),
                                answer -> ExportImportRequest.Step.CODEC.decode(answer.orThrow()))
                        .thenApply(step -> new ExportLineJsonMapper(status.schemas()).toStrings(step.items())));
    }

    @Override
    public CompletableFuture<Page<String, Integer>> keys(String after, int limit) {
        // Only the keys are needed. The last argument is a dummy schema ID: with 0, the leader would needlessly convert
        // each entity's state for an older client.
        return MergedShardResultPage.of(
                        router,
                        new ShardRequest.ListStates(after, limit, 0, 1),
                        Mode.QUERY,
                        null,
                        (state, answer) -> 0,
                        limit)
                .thenApply(merged -> new Page<>(
                        merged.rows().stream()
                                .map(row -> RowKeys.textAt(row.key(), 1))
                                .map(key -> new Page.Entry<>(key, router.shardOf(key)))
                                .toList(),
                        merged.hasMore()));
    }

    @Override
    public CompletableFuture<Page<String, ParkedWork>> parked(String after, int limit) {
        ShardRequest request = new ShardRequest.ListParked(
                after.isEmpty() ? null : ParkedJobId.parse(after), limit, EntityValueCodec.PARKED.checksum());
        return listWork(request, limit);
    }

    @Override
    public CompletableFuture<Page<String, ParkedWork>> failingTasks(String after, int limit) {
        ShardRequest request = new ShardRequest.ListFailingTasks(
                after.isEmpty() ? null : ParkedJobId.parse(after), limit, EntityValueCodec.PARKED.checksum());
        return listWork(request, limit);
    }

    private CompletableFuture<Page<String, ParkedWork>> listWork(ShardRequest request, int limit) {
        return MergedShardResultPage.of(
                        router, request, Mode.ADMINISTRATION, null, EntityValueCodec.PARKED::read, limit)
                .thenApply(merged -> merged.toPage(row -> RowKeys.workIdOf(row).toString()));
    }

    @Override
    public CompletableFuture<Boolean> repeat(String id) {
        return unpark(ParkedJobId.parse(id), false);
    }

    @Override
    public CompletableFuture<Boolean> discard(String id) {
        return unpark(ParkedJobId.parse(id), true);
    }

    @Override
    public CompletableFuture<Void> pause(String commandClass) {
        return sendToAll(new ShardRequest.Pause(commandClass)).thenAccept(none -> {});
    }

    @Override
    public CompletableFuture<Boolean> resume(String commandClass) {
        return sendToAll(new ShardRequest.Resume(commandClass))
                .thenApply(
                        before -> commandClass.equals(ALL_CLASSES) ? !before.isEmpty() : before.contains(commandClass));
    }

    @Override
    public CompletableFuture<List<String>> paused() {
        return sendToAll(new ShardRequest.ListPaused());
    }

    /** Sends a request to all shards, and returns the sorted union of the command classes in their responses. */
    private CompletableFuture<List<String>> sendToAll(ShardRequest request) {
        return IntStream.range(0, router.shards())
                .mapToObj(shard -> router.<List<String>>request(
                        shard,
                        request,
                        Mode.ADMINISTRATION,
                        null,
                        answer -> ShardRequest.ListPaused.CLASSES.decode(answer.orThrow())))
                // Reduce without an initial value, so that the result is derived from one of the router's futures.
                // Unlike a plain CompletableFuture, such a future detects a blocking join inside a handler, and can be
                // joined in a simulation without hanging.
                .reduce((some, others) -> some.thenCombine(
                        others,
                        (one, other) ->
                                Stream.concat(one.stream(), other.stream()).toList()))
                .orElseThrow()
                .thenApply(names -> names.stream().distinct().sorted().toList());
    }

    @Override
    public CompletableFuture<MigrationReport> migrate(Consumer<MigrationReport> progress) {
        return new ShardMigrationDriver(router, progress).start();
    }

    private CompletableFuture<Boolean> unpark(ParkedJobId id, boolean discards) {
        return send(id.key(), new ShardRequest.Unpark(id, discards), answer -> answer.orThrow().length > 0);
    }

    private <T> CompletableFuture<T> send(String key, ShardRequest request, Function<ShardResponse, T> reader) {
        return router.request(router.shardOf(key), request, Mode.ADMINISTRATION, null, reader);
    }
}
