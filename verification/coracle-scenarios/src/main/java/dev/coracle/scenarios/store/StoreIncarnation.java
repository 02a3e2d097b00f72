package dev.coracle.scenarios.store;

import dev.coracle.store.Span;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.History;

/**
 * One period in the life of a simulated store. The period begins when a cluster starts, and ends when that cluster is
 * replaced by one restored from an older state. A restore loses writes, so clients use a new map and a new counter in
 * each period. They use the same locks in all periods.
 */
final class StoreIncarnation {
    final History<Counter.Input, Long> counterHistory = new History<>();

    /** The name of both the map and the counter that clients use until the store is next restored. */
    final String name;

    /**
     * Whether this cluster has been replaced by one restored from an older state. A client call that began before the
     * replacement may still get its answer from the restored cluster.
     */
    boolean isOver;

    StoreIncarnation(int number) {
        name = "era" + number;
    }

    Span mapSpan() {
        return Span.prefix("map:" + name + "/");
    }
}
