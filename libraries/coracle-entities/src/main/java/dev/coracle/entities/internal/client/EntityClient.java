package dev.coracle.entities.internal.client;

import dev.coracle.Consistency;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.Page;
import dev.coracle.entities.Query;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.rule.KeyArguments;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.RecordBytecode;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.schema.StateField;
import dev.coracle.entities.internal.schema.VersionedCodec;
import dev.coracle.internal.foundation.extension.DecidingStateMachine.Mode;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements {@link Entities} by encoding commands and queries, and sending each to the shard of its entity. */
public final class EntityClient<S> implements Entities<S> {
    /** Waits are capped at this time, so that their deadlines cannot overflow. */
    private static final Duration MAX_WAIT = Duration.ofDays(365);

    private final EntitySchema<S> schema;
    private final SchemaVersion version;
    private final EntityShardRouter router;
    private final @Nullable Duration timeout;
    private final Mode reads;

    /** For each field that has been searched, the set {@link FieldSelection#comparable}. */
    private final Map<String, Set<Long>> comparableSchemas;

    public EntityClient(EntitySchema<S> schema, EntityShardRouter router, @Nullable Duration timeout) {
        this(schema, router, timeout, Mode.QUERY, new ConcurrentHashMap<>());
    }

    private EntityClient(
            EntitySchema<S> schema,
            EntityShardRouter router,
            @Nullable Duration timeout,
            Mode reads,
            Map<String, Set<Long>> comparableSchemas) {
        this.schema = schema;
        version = schema.version();
        this.router = router;
        this.timeout = timeout;
        this.reads = reads;
        this.comparableSchemas = comparableSchemas;
    }

    @Override
    public EntityRef<S> of(String key) {
        return new Ref(KeyArguments.entityKey(key));
    }

    @Override
    public CompletableFuture<Page<String, S>> list(String after, int limit) {
        return new ShardListing(
                        router,
                        reads,
                        timeout,
                        (cursor, count) -> new ShardRequest.ListStates(
                                cursor, count, schema.states().checksum(), version.state.schema.id),
                        RowKeys::entityOfState)
                .page(KeyArguments.cursor(after), limit, (key, row) -> version.state.<S>read(row.value(), row));
    }

    @Override
    public Entities.Selection<S> where(String path, Object value) {
        StateField field = StateField.of(version.state.schema, path);
        Set<Long> comparable = comparableSchemas.computeIfAbsent(
                path,
                absent -> RecordBytecode.whyMayChange(schema.stateClass(), path).isPresent()
                        ? Set.of()
                        : new CopyOnWriteArraySet<>(Set.of(version.state.schema.id)));
        return new FieldSelection<>(router, version.state, field, field.textOf(value), comparable, reads, timeout);
    }

    @Override
    public Entities<S> withConsistency(Consistency consistency) {
        Mode mode = switch (Objects.requireNonNull(consistency, "consistency")) {
            case LINEARIZABLE -> Mode.QUERY;
            case LEASE -> Mode.LEASE_QUERY;
            case STALE -> Mode.STALE_QUERY;
        };
        return new EntityClient<>(schema, router, timeout, mode, comparableSchemas);
    }

    @Override
    public Entities<S> withTimeout(Duration value) {
        return new EntityClient<>(schema, router, requirePositive(value), reads, comparableSchemas);
    }

    private static Duration requirePositive(Duration value) {
        if (value.isNegative() || value.isZero()) {
            throw new IllegalArgumentException("timeout: " + value + " must be greater than 0");
        }
        return value;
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
                    // A query that hangs must not block every replica.
                    reads == Mode.STALE_QUERY ? Mode.QUERY : reads,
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
                    answer -> {
                        RequestFailureReason problem = answer.problem();
                        if (problem != null && problem.kind() == RequestFailureReason.Kind.INVALID_KEY) {
                            throw problem.exception(new Entities.InvalidKeyException(problem.text()));
                        }
                        return type.<R>readResult(answer);
                    });
        }

        @Override
        public CompletableFuture<Optional<S>> find() {
            return router.request(shard, findRequest(), reads, timeout, this::stateIn);
        }

        @Override
        public CompletableFuture<S> await(Predicate<? super S> condition, Duration limit) {
            Objects.requireNonNull(condition, "condition");
            Duration capped = requirePositive(limit).compareTo(MAX_WAIT) > 0 ? MAX_WAIT : limit;
            return router.connectionTo(shard).await(new EntityWait<S>(findRequest(), this::stateIn, condition, capped));
        }

        private ShardRequest.Find findRequest() {
            return new ShardRequest.Find(key, schema.states().checksum(), version.state.schema.id);
        }

        private Optional<S> stateIn(ShardResponse answer) {
            return answer.orThrow().length == 0
                    ? Optional.empty()
                    : Optional.of(version.state.<S>read(answer.value(), answer));
        }

        @Override
        public String toString() {
            return schema.name() + "/" + key;
        }
    }
}
