package dev.coracle.server.internal.memstore;

import dev.coracle.StateMachine;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A map from u64 to text, on the heap or on disk. Both kinds write the same bytes from {@link #snapshot}. */
public interface MapMachine extends StateMachine<MapCommand, Boolean> {
    /** The value at {@code key}, or null. */
    @Nullable
    String get(long key);

    /** A page of entries, as {@link TextMap#after} describes it. */
    List<Map.Entry<Long, String>> after(@Nullable Long key, int most, long mostCharacters);

    /** Registers the metrics of this kind of map, if it has any. */
    default void registerMetrics(MeterRegistry registry) {}
}
