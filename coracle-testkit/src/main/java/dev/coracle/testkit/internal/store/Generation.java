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

    /** The name of both the store map and the store counter that clients use during this generation. */
    final String name;

    /**
     * Whether this generation has ended, because its cluster was replaced by one restored from an older state. The
     * restored cluster may still answer calls that began in this generation.
     */
    boolean isOver;

    Generation(int number) {
        name = "era" + number;
    }

    Span mapSpan() {
        return Span.prefix("map:" + name + "/");
    }
}
