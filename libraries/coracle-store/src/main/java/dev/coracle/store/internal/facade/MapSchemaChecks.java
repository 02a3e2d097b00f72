package dev.coracle.store.internal.facade;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.WrappedRecordCodecs;
import dev.coracle.store.Keys;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Caches the checks of recently used maps, because applications often call {@code Store.map} for each request. Thread-safe. */
final class MapSchemaChecks {
    private static final int MAX_MAPS = 1024;

    private record Use(String name, Class<?> codec, Class<?> records, Set<String> accepted) {}

    private final Keys keys;
    private final StoreCallbackScheduler scheduler;
    private final AtomicLong schemaCount = new AtomicLong();

    /** The checks, least recently used first. Guarded by {@code this}. */
    private final Map<Use, MapSchemaCheck> checks = new LinkedHashMap<>(16, 0.75f, true);

    MapSchemaChecks(Keys keys, StoreCallbackScheduler scheduler) {
        this.keys = keys;
        this.scheduler = scheduler;
    }

    /** Returns the check of a map, or null if its codec encodes no records. */
    @Nullable
    MapSchemaCheck of(String name, Codec<?> values, Set<String> accepted) {
        Optional<Class<?>> records = WrappedRecordCodecs.recordClassOf(values);
        if (records.isEmpty()) {
            return null;
        }
        synchronized (this) {
            MapSchemaCheck check = checks.computeIfAbsent(
                    new Use(name, values.getClass(), records.get(), accepted),
                    use -> new MapSchemaCheck(
                            name, CodecSchema.of("values", values), accepted, keys, scheduler, schemaCount));
            if (checks.size() > MAX_MAPS) {
                checks.remove(checks.keySet().iterator().next());
            }
            return check;
        }
    }
}
