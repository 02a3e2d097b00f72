package dev.coracle.store.internal.facade;

import com.google.protobuf.ByteString;
import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.RaftException;
import dev.coracle.RequestObserver;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.store.Compare;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreMap;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.client.StoreCallTracer;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.client.WatchManager;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Implements {@link StoreMap} with one key per entry, under a common prefix. */
final class PrefixBasedStoreMap<V> implements StoreMap<V> {
    private final String name;
    private final ByteString prefix;
    private final Codec<V> values;
    private final Keys keys;
    private final WatchManager watches;
    private final StoreCallbackScheduler scheduler;
    private final Duration timeout;
    private final StoreCallTracer traces;
    private final MapSchemaChecks schemas;
    private final Set<String> acceptedShapes;

    /** The consistency of gets, counts and listings. */
    private final Consistency consistency;

    /** The check of the values' schema, or null if they are not records. */
    private final @Nullable MapSchemaCheck schema;

    PrefixBasedStoreMap(
            String name,
            Codec<V> values,
            Keys keys,
            WatchManager watches,
            StoreCallbackScheduler scheduler,
            Duration timeout,
            StoreCallTracer traces,
            MapSchemaChecks schemas,
            Set<String> acceptedShapes,
            Consistency consistency) {
        this.acceptedShapes = acceptedShapes;
        this.consistency = Objects.requireNonNull(consistency, "consistency");
        this.name = name;
        this.schemas = schemas;
        this.traces = traces;
        this.values = Objects.requireNonNull(values, "values");
        this.keys = keys;
        this.watches = watches;
        this.scheduler = scheduler;
        this.timeout = timeout;
        prefix = LockAndMapKeyNaming.utf8("name", LockAndMapKeyNaming.MAPS + LockAndMapKeyNaming.escape(name) + "/");
        schema = schemas.of(name, values, acceptedShapes);
    }

    @Override
    public StoreMap<V> acceptCodecShape(String shapeId) {
        Set<String> ids = SchemaChanges.parseIds(Objects.requireNonNull(shapeId, "shapeId"));
        return new PrefixBasedStoreMap<>(
                name, values, keys, watches, scheduler, timeout, traces, schemas, ids, consistency);
    }

    @Override
    public StoreMap<V> withConsistency(Consistency value) {
        return new PrefixBasedStoreMap<>(
                name, values, keys, watches, scheduler, timeout, traces, schemas, acceptedShapes, value);
    }

    @Override
    public Optional<V> get(String key) {
        return firstValue(scheduler.join(read(spanOf(key), consistency)));
    }

    @Override
    public CompletableFuture<Optional<V>> getAsync(String key) {
        return new AsyncStoreCall<Optional<V>>(scheduler).endWith(read(spanOf(key), consistency), this::firstValue);
    }

    @Override
    public void put(String key, V value) {
        var unused = scheduler.join(write(putOf(key, value)));
    }

    @Override
    public CompletableFuture<Void> putAsync(String key, V value) {
        return putAsync(putOf(key, value));
    }

    @Override
    public void put(String key, V value, Duration ttl) {
        var unused = scheduler.join(write(putOf(key, value).withTtl(ttl)));
    }

    @Override
    public CompletableFuture<Void> putAsync(String key, V value, Duration ttl) {
        return putAsync(putOf(key, value).withTtl(ttl));
    }

    private CompletableFuture<Void> putAsync(Op.Put put) {
        return scheduler.forApplication(scheduler.<Result.Put, Void>map(write(put), done -> null));
    }

    @Override
    public boolean putIfAbsent(String key, V value) {
        return scheduler.join(runIfUnchanged(key, 0, putOf(key, value)));
    }

    @Override
    public CompletableFuture<Boolean> putIfAbsentAsync(String key, V value) {
        return scheduler.forApplication(runIfUnchanged(key, 0, putOf(key, value)));
    }

    @Override
    public boolean putIfAbsent(String key, V value, Duration ttl) {
        return scheduler.join(runIfUnchanged(key, 0, putOf(key, value).withTtl(ttl)));
    }

    @Override
    public CompletableFuture<Boolean> putIfAbsentAsync(String key, V value, Duration ttl) {
        return scheduler.forApplication(runIfUnchanged(key, 0, putOf(key, value).withTtl(ttl)));
    }

    @Override
    public boolean replace(String key, V expected, V value) {
        return update(key, replacing(key, expected, value));
    }

    @Override
    public CompletableFuture<Boolean> replaceAsync(String key, V expected, V value) {
        return updateAsync(key, replacing(key, expected, value));
    }

    private Function<Optional<V>, Decision<Boolean>> replacing(String key, V expected, V value) {
        Objects.requireNonNull(expected, "expected");
        Op.Put put = putOf(key, value);
        return old -> old.isPresent() && Objects.deepEquals(old.get(), expected)
                ? new Decision<>(put, true)
                : new Decision<>(null, false);
    }

    @Override
    public Optional<V> compute(String key, UnaryOperator<Optional<V>> function) {
        return update(key, computing(key, function));
    }

    @Override
    public CompletableFuture<Optional<V>> computeAsync(String key, UnaryOperator<Optional<V>> function) {
        return updateAsync(key, computing(key, function));
    }

    private Function<Optional<V>, Decision<Optional<V>>> computing(String key, UnaryOperator<Optional<V>> function) {
        Objects.requireNonNull(function, "function");
        return old -> {
            Optional<V> value = function.apply(old);
            return new Decision<>(value.isPresent() ? putOf(key, value.get()) : Op.delete(spanOf(key)), value);
        };
    }

    /**
     * The result of an update function: the operation to apply, or null for none, and the value to return to the
     * caller.
     */
    private record Decision<R>(@Nullable Op change, R result) {}

    /** Updates a key by read-modify-write, and retries until no concurrent change interferes or the timeout expires. */
    private <R> R update(String key, Function<Optional<V>, Decision<R>> decide) {
        for (long startNanos = scheduler.nanoTime(); ; requireTimeLeft(key, startNanos)) {
            Result.Get old = scheduler.join(readLatest(key));
            Decision<R> decision = decide.apply(firstValue(old));
            if (scheduler.join(carryOut(key, old, decision))) {
                return decision.result;
            }
        }
    }

    private <R> CompletableFuture<R> updateAsync(String key, Function<Optional<V>, Decision<R>> decide) {

        // Start the trace here, so that it covers all requests of the update. Only the first request is sent on the
        // caller's thread.
        return traces.of(RequestObserver.Kind.COMMAND, () -> {
            AsyncStoreCall<R> call = new AsyncStoreCall<>(scheduler);
            tryUpdate(key, decide, scheduler.nanoTime(), call);
            return call.result;
        });
    }

    private <R> void tryUpdate(
            String key, Function<Optional<V>, Decision<R>> decide, long startNanos, AsyncStoreCall<R> call) {
        call.after(call.send(() -> readLatest(key)), old -> {
            Decision<R> decision = decide.apply(firstValue(old));
            call.after(call.send(() -> carryOut(key, old, decision)), done -> {
                if (done) {
                    call.result.complete(decision.result);
                } else {
                    requireTimeLeft(key, startNanos);
                    tryUpdate(key, decide, startNanos, call);
                }
            });
        });
    }

    private CompletableFuture<Boolean> carryOut(String key, Result.Get old, Decision<?> decision) {
        return decision.change == null
                ? CompletableFuture.completedFuture(true)
                : runIfUnchanged(key, old.first().map(KeyValue::modRevision).orElse(0L), decision.change);
    }

    private void requireTimeLeft(String key, long startNanos) {
        if (scheduler.nanoTime() - startNanos >= timeout.toNanos()) {
            throw StoreExceptionFactory.retryable(
                    RaftException.Kind.TIMED_OUT,
                    "key: others kept changing " + LockAndMapKeyNaming.quote(keyOf(key)) + " for " + timeout.toMillis()
                            + " ms; use a lock or a counter");
        }
    }

    @Override
    public boolean remove(String key) {
        return scheduler.join(delete(key));
    }

    @Override
    public CompletableFuture<Boolean> removeAsync(String key) {
        return scheduler.forApplication(delete(key));
    }

    private CompletableFuture<Boolean> delete(String key) {
        return scheduler.map(keys.delete(Op.delete(spanOf(key))), deleted -> deleted.count() > 0);
    }

    @Override
    public long size() {
        return scheduler.join(count());
    }

    @Override
    public CompletableFuture<Long> sizeAsync() {
        return scheduler.forApplication(count());
    }

    private CompletableFuture<Long> count() {
        return scheduler.map(
                keys.withConsistency(consistency)
                        .get(Op.get(Span.prefix(prefix)).withContent(Op.Get.Content.COUNT)),
                Result.Get::count);
    }

    @Override
    public Map<String, V> toMap() {
        return mapOf(scheduler.join(read(Span.prefix(prefix), consistency)).entries());
    }

    @Override
    public CompletableFuture<Map<String, V>> toMapAsync() {
        return new AsyncStoreCall<Map<String, V>>(scheduler)
                .endWith(read(Span.prefix(prefix), consistency), all -> mapOf(all.entries()));
    }

    @Override
    public Watch watch(Listener<V> listener) {
        Objects.requireNonNull(listener, "listener");
        // The listener may close the watch between two events of the same revision, so check before each event whether
        // the watch has ended.
        AtomicReference<Future<?>> ended = new AtomicReference<>(new CompletableFuture<>());
        BooleanSupplier hasEnded = () -> Objects.requireNonNull(ended.get()).isDone();
        Consumer<List<KeyValue>> onContent = entries -> {
            if (schema != null) {
                schema.awaitReadable(entries, hasEnded);
            }
            listener.onContent(mapOf(entries));
        };
        Watch watch = watches.mirror(Span.prefix(prefix), onContent, events -> {
            for (Event event : events) {
                if (schema != null && !event.isDeletion()) {
                    schema.awaitReadable(List.of(event.entry()), hasEnded);
                }
                if (hasEnded.getAsBoolean()) {
                    return;
                }
                listener.onChange(
                        nameOf(event.entry()),
                        event.isDeletion() ? Optional.empty() : Optional.of(valueOf(event.entry())));
            }
        });
        ended.set(watch.ended());
        return watch;
    }

    private CompletableFuture<Result.Get> readLatest(String key) {
        return read(spanOf(key), Consistency.LINEARIZABLE);
    }

    private CompletableFuture<Result.Get> read(Span span, Consistency level) {
        Keys view = keys.withConsistency(level);
        Op.Get get = Op.get(span);
        return schema == null ? view.get(get) : schema.read(() -> view.get(get), level);
    }

    private CompletableFuture<Result.Put> write(Op.Put put) {
        return schema == null ? keys.put(put) : schema.write(put, keys::put, Result.Put.class);
    }

    private Optional<V> firstValue(Result.Get found) {
        return found.first().map(this::valueOf);
    }

    private CompletableFuture<Boolean> runIfUnchanged(String key, long modRevision, Op change) {
        Op.Txn txn = Op.when(Compare.modRevision(spanOf(key), modRevision)).then(change);
        return scheduler.map(
                schema != null && change instanceof Op.Put
                        ? schema.write(txn, keys::txn, Result.Txn.class)
                        : keys.txn(txn),
                Result.Txn::succeeded);
    }

    private Op.Put putOf(String key, V value) {
        return Op.put(keyOf(key), ByteString.copyFrom(values.encode(Objects.requireNonNull(value, "value"))));
    }

    private ByteString keyOf(String key) {
        return prefix.concat(LockAndMapKeyNaming.utf8("key", key));
    }

    private Span spanOf(String key) {
        return Span.of(keyOf(key));
    }

    private String nameOf(KeyValue entry) {
        return entry.key().substring(prefix.size()).toStringUtf8();
    }

    private V valueOf(KeyValue entry) {
        try {
            return values.decode(entry.value().toByteArray());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the value of " + LockAndMapKeyNaming.quote(entry.key()) + " does not fit the map's codec: "
                            + e.getMessage(),
                    e);
        }
    }

    private Map<String, V> mapOf(List<KeyValue> entries) {
        Map<String, V> map = new LinkedHashMap<>();
        entries.forEach(entry -> map.put(nameOf(entry), valueOf(entry)));
        return map;
    }
}
