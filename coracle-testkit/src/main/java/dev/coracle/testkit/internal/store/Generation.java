package dev.coracle.testkit.internal.store;

import dev.coracle.store.Span;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.History;

/**
 * The runName of one cluster, until it is replaced by an older state. That loses writes, so each generation has a map and a counter of
 * its own. The locks stay the same.
 */
final class Generation {
    final History<Counter.Input, Long> counterHistory = new History<>();

    /** The name of the map, and of the counter. */
    final String name;

    /** Whether the cluster is lost. A call that has begun in this generation may then be answered by the next cluster. */
    boolean isOver;

    Generation(int number) {
        name = "era" + number;
    }

    Span mapSpan() {
        return Span.prefix("map:" + name + "/");
    }
}
