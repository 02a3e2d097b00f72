package dev.coracle.store.internal.facade;

import com.google.protobuf.ByteString;
import dev.coracle.Codec;
import dev.coracle.RaftException;
import dev.coracle.store.Compare;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.StoreMap;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.client.Watches;
import dev.coracle.store.internal.model.Names;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

/** The implementation of {@link StoreMap}. */
final class KeyMap<V> implements StoreMap<V> {
    private final ByteString prefix;
    private final Codec<V> values;
    private final Keys keys;
    private final Watches watches;
    private final Scheduler scheduler;
    private final Duration timeout;

    KeyMap(String name, Codec<V> values, Keys keys, Watches watches, Scheduler scheduler, Duration timeout) {
        this.values = Objects.requireNonNull(values, "values");
        this.keys = keys;
        this.watches = watches;
        this.scheduler = scheduler;
        this.timeout = timeout;
        prefix = Names.utf8("name", "map:" + Names.escape(name) + "/");
    }

    @Override
    public Optional<V> get(String key) {
        return read(key).map(this::valueOf);
    }

    @Override
    public void put(String key, V value) {
        var unused = scheduler.join(keys.put(putOf(key, value)));
    }

    @Override
    public void put(String key, V value, Duration ttl) {
        var unused = scheduler.join(keys.put(putOf(key, value).withTtl(ttl)));
    }

    @Override
    public boolean putIfAbsent(String key, V value) {
        return runIfUnchanged(key, 0, putOf(key, value));
    }

    @Override
    public boolean putIfAbsent(String key, V value, Duration ttl) {
        return runIfUnchanged(key, 0, putOf(key, value).withTtl(ttl));
    }

    @Override
    public boolean replace(String key, V expected, V value) {
        Objects.requireNonNull(expected, "expected");
        Op.Put put = putOf(key, value);
        for (long startNanos = scheduler.nanoTime(); ; requireTimeLeft(key, startNanos)) {
            Optional<KeyValue> old = read(key);
            if (old.isEmpty() || !Objects.deepEquals(valueOf(old.get()), expected)) {
                return false;
            }
            if (runIfUnchanged(key, old.get().modRevision(), put)) {
                return true;
            }
        }
    }

    @Override
    public Optional<V> compute(String key, UnaryOperator<Optional<V>> function) {
        for (long startNanos = scheduler.nanoTime(); ; requireTimeLeft(key, startNanos)) {
            Optional<KeyValue> old = read(key);
            Optional<V> value = function.apply(old.map(this::valueOf));
            Op change = value.isPresent() ? putOf(key, value.get()) : Op.delete(spanOf(key));
            if (runIfUnchanged(key, old.map(KeyValue::modRevision).orElse(0L), change)) {
                return value;
            }
        }
    }

    private void requireTimeLeft(String key, long startNanos) {
        if (scheduler.nanoTime() - startNanos >= timeout.toNanos()) {
            throw Failures.retryable(
                    RaftException.Kind.TIMED_OUT,
                    "key: others kept changing " + Names.quote(keyOf(key)) + " for " + timeout.toMillis()
                            + " ms; use a lock or a counter");
        }
    }

    @Override
    public boolean remove(String key) {
        return scheduler.join(keys.delete(Op.delete(spanOf(key)))).count() > 0;
    }

    @Override
    public long size() {
        return scheduler
                .join(keys.get(Op.get(Span.prefix(prefix)).withContent(Op.Get.Content.COUNT)))
                .count();
    }

    @Override
    public Map<String, V> toMap() {
        return mapOf(scheduler.join(keys.get(Op.get(Span.prefix(prefix)))).entries());
    }

    @Override
    public Watch watch(Listener<V> listener) {
        Objects.requireNonNull(listener, "listener");
        // The listener may close the watch between the events of one revision.
        AtomicReference<Future<?>> ended = new AtomicReference<>(new CompletableFuture<>());
        Watch watch = watches.mirror(Span.prefix(prefix), entries -> listener.onContent(mapOf(entries)), events -> {
            for (Event event : events) {
                if (Objects.requireNonNull(ended.get()).isDone()) {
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

    private Optional<KeyValue> read(String key) {
        return scheduler.join(keys.get(Op.get(spanOf(key)))).first();
    }

    private boolean runIfUnchanged(String key, long modRevision, Op change) {
        return scheduler
                .join(keys.txn(
                        Op.when(Compare.modRevision(spanOf(key), modRevision)).then(change)))
                .succeeded();
    }

    private Op.Put putOf(String key, V value) {
        return Op.put(keyOf(key), ByteString.copyFrom(values.encode(Objects.requireNonNull(value, "value"))));
    }

    private ByteString keyOf(String key) {
        return prefix.concat(Names.utf8("key", key));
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
                    "the value of " + Names.quote(entry.key()) + " does not fit the map's codec: " + e.getMessage(), e);
        }
    }

    private Map<String, V> mapOf(List<KeyValue> entries) {
        Map<String, V> map = new LinkedHashMap<>();
        entries.forEach(entry -> map.put(nameOf(entry), valueOf(entry)));
        return map;
    }
}
