package dev.coracle.testkit.internal.store;

import dev.coracle.store.Span;
import dev.coracle.testkit.history.Counter;
import dev.coracle.testkit.history.History;

/**
 * The period from the start of a cluster until it is replaced by a cluster restored from an older state. A restore
 * loses writes, so each such period uses its own map and counter. All periods use the same locks.
 */
final class Generation {
    final History<Counter.Input, Long> counterHistory = new History<>();

    /** The name of the map and of the counter that clients use until the cluster is next restored to an older state. */
    final String name;

    /**
     * Whether the cluster has since been replaced by a restored one. A call that began earlier may then be answered by
     * the restored cluster.
     */
    boolean isOver;

    Generation(int number) {
        name = "era" + number;
    }

    Span mapSpan() {
        return Span.prefix("map:" + name + "/");
    }
}
