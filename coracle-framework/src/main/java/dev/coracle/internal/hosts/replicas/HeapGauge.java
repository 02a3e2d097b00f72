package dev.coracle.internal.hosts.replicas;

import dev.coracle.World;
import dev.coracle.internal.hosts.planner.Rooms;
import dev.coracle.node.Clock;

/** Tells how full a host's heap is. It forces a collection only if garbage would otherwise decide about a replica. Thread-safe. */
public final class HeapGauge {
    /** Above this use, the next ordinary collection may come too late to give up a replica. */
    private static final int URGENT_PERCENT = 90;

    /** The planner's requests cost at most one part in so many of the time. */
    private static final int REST_FACTOR = 1_000;

    private final World.Threads threads;
    private final Clock clock;
    private volatile long restUntilNanos;

    public HeapGauge(World.Threads threads, Clock clock) {
        this.threads = threads;
        this.clock = clock;
        restUntilNanos = clock.nanoTime();
    }

    /** 0 if it is not known, like the next two. */
    long maxBytes() {
        return threads.heap().maxBytes();
    }

    long liveBytes() {
        return threads.liveHeapBytes();
    }

    long usedBytes() {
        return threads.usedHeapBytes();
    }

    /** Whether the last collection has left more than the limit. */
    boolean seemsFull() {
        return exceeds(liveBytes(), Rooms.MAX_HEAP_PERCENT);
    }

    /** Whether live objects exceed the limit. Cheap unless the heap is nearly full. */
    boolean isFull() {
        long usedBytes = usedBytes();
        if (!exceeds(usedBytes, Rooms.MAX_HEAP_PERCENT) || !(exceeds(usedBytes, URGENT_PERCENT) || seemsFull())) {
            return false;
        }
        threads.collectGarbage();
        return seemsFull();
    }

    /** Collects the garbage for the planner, unless that was done recently. */
    void refresh() {
        long startNanos = clock.nanoTime();
        if (startNanos - restUntilNanos >= 0) {
            threads.collectGarbage();
            restUntilNanos = startNanos + REST_FACTOR * (clock.nanoTime() - startNanos);
        }
    }

    /** A replica's state has become garbage, so the next {@link #refresh} is worth its cost. */
    void onRelease() {
        restUntilNanos = clock.nanoTime();
    }

    private boolean exceeds(long bytes, int percent) {
        return maxBytes() > 0 && bytes > maxBytes() / 100 * percent;
    }
}
