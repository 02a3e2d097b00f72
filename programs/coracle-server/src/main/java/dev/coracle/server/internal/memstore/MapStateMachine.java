package dev.coracle.server.internal.memstore;

import dev.coracle.StateMachine;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that maps unsigned 64-bit integers to strings, on the heap or on disk. Both implementations write the
 * same bytes in {@link #snapshot}.
 */
public interface MapStateMachine extends StateMachine<MapCommand, Boolean> {
    /** The value at {@code key}, or null. */
    @Nullable
    String get(long key);

    /** Returns a page of the entries after a key; see {@link ImmutableLongToStringMap#after}. */
    List<Map.Entry<Long, String>> after(@Nullable Long key, int most, long mostCharacters);

    /** Registers the metrics of this kind of map, if it has any. */
    default void registerMetrics(MeterRegistry registry) {}
}
