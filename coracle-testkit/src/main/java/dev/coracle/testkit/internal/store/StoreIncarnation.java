package dev.coracle.testkit.internal.store;

import dev.coracle.store.Span;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.History;

/**
 * One period in the life of a simulated store. A generation begins when a cluster starts, and ends when that cluster is
 * replaced by one restored from an older state. A restore loses writes, so clients use a new map and a new counter in
 * each generation. They use the same locks in all generations.
 */
final class StoreIncarnation {
    final History<Counter.Input, Long> counterHistory = new History<>();

    /** During this generation, clients use one map and one counter in the store. Both have this name. */
    final String name;

    /**
     * Whether this generation's cluster has been replaced by one restored from an older state. A client call that began
     * before the replacement may still get its answer from the restored cluster.
     */
    boolean isOver;

    StoreIncarnation(int number) {
        name = "era" + number;
    }

    Span mapSpan() {
        return Span.prefix("map:" + name + "/");
    }
}
