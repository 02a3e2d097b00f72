package dev.coracle.testkit.internal.store;

import dev.coracle.store.Span;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.History;

/**
 * The lifetime of one cluster, until it is replaced by an older state. A replacement loses writes, so each generation
 * uses its own map and counter. All generations use the same locks.
 */
final class Generation {
    final History<Counter.Input, Long> counterHistory = new History<>();

    /** The name of this generation's map and of its counter. */
    final String name;

    /**
     * Whether this generation's cluster was replaced. A call that began in this generation may then be answered by the
     * next cluster.
     */
    boolean isOver;

    Generation(int number) {
        name = "era" + number;
    }

    Span mapSpan() {
        return Span.prefix("map:" + name + "/");
    }
}
