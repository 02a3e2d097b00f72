package dev.coracle.store.internal.lock;

import dev.coracle.store.Span;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;

/** The holds that threads have taken through {@link Lock}, and how often. Each thread uses only its own. */
final class ThreadHolds {
    private record Owner(Span queue, Thread thread) {
        Owner(Span queue) {
            this(queue, Thread.currentThread());
        }
    }

    private record Held(QueuedHold hold, long count) {}

    private final Map<Owner, Held> held = new ConcurrentHashMap<>();

    Optional<QueuedHold> of(Span queue) {
        return Optional.ofNullable(held.get(new Owner(queue))).map(Held::hold);
    }

    /** Counts a lock, for the first time or again. */
    void enter(Span queue, QueuedHold hold) {
        held.merge(new Owner(queue), new Held(hold, 1), (old, once) -> new Held(hold, old.count + 1));
    }

    /** Counts an unlock, and tells whether it was the last. */
    boolean leave(Span queue) {
        return held.computeIfPresent(
                        new Owner(queue), (owner, old) -> old.count == 1 ? null : new Held(old.hold, old.count - 1))
                == null;
    }
}
