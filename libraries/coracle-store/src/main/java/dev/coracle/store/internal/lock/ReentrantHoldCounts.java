package dev.coracle.store.internal.lock;

import dev.coracle.store.Span;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;

/**
 * Tracks which locks each thread has acquired through the {@link Lock} interface, and how many times it has acquired
 * each one. Each thread accesses only its own entries.
 */
final class ReentrantHoldCounts {
    private record Owner(Span queue, Thread thread) {
        Owner(Span queue) {
            this(queue, Thread.currentThread());
        }
    }

    private record Held(AcquiredLockHandle hold, long count) {}

    private final Map<Owner, Held> held = new ConcurrentHashMap<>();

    Optional<AcquiredLockHandle> of(Span queue) {
        return Optional.ofNullable(held.get(new Owner(queue))).map(Held::hold);
    }

    /** Increments the current thread's hold count for a lock. */
    void enter(Span queue, AcquiredLockHandle hold) {
        held.merge(new Owner(queue), new Held(hold, 1), (old, once) -> new Held(hold, old.count + 1));
    }

    /** Decrements the current thread's hold count for a lock, and returns whether it has reached zero. */
    boolean leave(Span queue) {
        return held.computeIfPresent(
                        new Owner(queue), (owner, old) -> old.count == 1 ? null : new Held(old.hold, old.count - 1))
                == null;
    }
}
