package dev.coracle.entities.internal.client;

import dev.coracle.effects.DecidingStateMachine.Mode;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.Page;
import dev.coracle.entities.Query;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.VersionedCodec;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Implements {@link Entities} by encoding commands and queries, and sending each to the shard of its entity. */
public final class EntityClient<S> implements Entities<S> {
    private final EntitySchema<S> schema;
    private final SchemaVersion version;
    private final EntityShardRouter router;
    private final @Nullable Duration timeout;

    public EntityClient(EntitySchema<S> schema, EntityShardRouter router, @Nullable Duration timeout) {
        this.schema = schema;
        version = schema.version();
        this.router = router;
        this.timeout = timeout;
    }

    @Override
    public EntityRef<S> of(String key) {
        return new Ref(EntityStringValidator.entityKey(key));
    }

    @Override
    public CompletableFuture<Page<String, S>> list(String after, int limit) {
        return MergedShardResultPage.<S>of(
                        router,
                        new ShardRequest.ListStates(
                                after, limit, schema.states().checksum(), version.state.schema.id),
                        Mode.QUERY,
                        timeout,
                        version.state::read,
                        limit)
                .thenApply(merged -> merged.toPage(row -> RowKeys.textAt(row, 1)));
    }

    @Override
    public Entities<S> withTimeout(Duration value) {
        if (value.isNegative() || value.isZero()) {
            throw new IllegalArgumentException("timeout: " + value + " must be greater than 0");
        }
        return new EntityClient<>(schema, router, value);
    }

    private final class Ref implements EntityRef<S> {
        private final String key;
        private final int shard;

        Ref(String key) {
            this.key = key;
            shard = router.shardOf(key);
        }

        @Override
        public String key() {
            return key;
        }

        @Override
        public <R extends @Nullable Object> CompletableFuture<R> call(Command<S, R> command) {
            return send(
                    command,
                    Mode.SINGLE,
                    (bytes, result) ->
                            new ShardRequest.Call(key, bytes, result.plain.checksum(), null, result.schema.id));
        }

        @Override
        public <R extends @Nullable Object> CompletableFuture<R> call(Command<S, R> command, Once once) {
            return send(
                    command,
                    Mode.REPEATABLE,
                    (bytes, result) ->
                            new ShardRequest.Call(key, bytes, result.plain.checksum(), once.key(), result.schema.id));
        }

        @Override
        public <R extends @Nullable Object> CompletableFuture<R> query(Query<S, R> query) {
            return send(
                    query,
                    Mode.QUERY,
                    (bytes, result) -> new ShardRequest.Ask(key, bytes, result.plain.checksum(), result.schema.id));
        }

        private <R extends @Nullable Object> CompletableFuture<R> send(
                Object request, Mode mode, BiFunction<byte[], VersionedCodec, ShardRequest> input) {
            SchemaVersion.RequestClass type = version.classOf(request);
            return router.<R>request(
                    shard,
                    input.apply(type.schema().inline(schema.requests().encode(request)), type.result()),
                    mode,
                    timeout,
                    answer -> type.result().<R>read(answer.orThrow(), answer));
        }

        @Override
        public CompletableFuture<Optional<S>> find() {
            return router.request(
                    shard,
                    new ShardRequest.Find(key, schema.states().checksum(), version.state.schema.id),
                    Mode.QUERY,
                    timeout,
                    answer -> answer.orThrow().length == 0
                            ? Optional.empty()
                            : Optional.of(version.state.<S>read(answer.value(), answer)));
        }

        @Override
        public String toString() {
            return schema.name() + "/" + key;
        }
    }
}
