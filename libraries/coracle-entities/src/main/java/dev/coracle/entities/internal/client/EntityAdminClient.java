package dev.coracle.entities.internal.client;

import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityReport;
import dev.coracle.entities.MigrationReport;
import dev.coracle.entities.Page;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.json.ExportLineJsonMapper;
import dev.coracle.entities.internal.rule.KeyArguments;
import dev.coracle.entities.internal.schema.EntityValueCodec;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link EntityAdmin} by sending requests to the shards' leaders. */
public record EntityAdminClient(EntityShardRouter router) implements EntityAdmin {
    @Override
    public CompletableFuture<EntityReport> inspect(String key) {
        return send(
                KeyArguments.entityKey(key),
                new ShardRequest.Inspect(key, EntityValueCodec.REPORTS.checksum()),
                answer -> EntityValueCodec.REPORTS.read(answer.orThrow(), answer));
    }

    @Override
    public CompletableFuture<List<String>> inspectAsJson(String key) {
        return send(
                        KeyArguments.entityKey(key),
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
        return new ShardListing(
                        router,
                        Mode.QUERY,
                        null,
                        (cursor, count) -> new ShardRequest.ListStates(cursor, count, 0, 1),
                        RowKeys::entityOfState)
                .page(KeyArguments.cursor(after), limit, (key, state) -> router.shardOf(key));
    }

    @Override
    public CompletableFuture<Page<String, ParkedWork>> parked(String after, int limit) {
        return listWork(
                after,
                limit,
                (id, count) -> new ShardRequest.ListParked(id, count, EntityValueCodec.PARKED.checksum()));
    }

    @Override
    public CompletableFuture<Page<String, ParkedWork>> failingTasks(String after, int limit) {
        return listWork(
                after,
                limit,
                (id, count) -> new ShardRequest.ListFailingTasks(id, count, EntityValueCodec.PARKED.checksum()));
    }

    private CompletableFuture<Page<String, ParkedWork>> listWork(
            String after, int limit, BiFunction<@Nullable ParkedJobId, Integer, ShardRequest> request) {
        return new ShardListing(
                        router,
                        Mode.ADMINISTRATION,
                        null,
                        (cursor, count) -> request.apply(cursor.isEmpty() ? null : ParkedJobId.parse(cursor), count),
                        row -> RowKeys.workIdOf(row).toString())
                .page(after, limit, (id, row) -> EntityValueCodec.PARKED.read(row.value(), row));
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
