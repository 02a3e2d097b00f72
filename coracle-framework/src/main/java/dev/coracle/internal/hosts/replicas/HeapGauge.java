package dev.coracle.internal.hosts.replicas;

import dev.coracle.World;
import dev.coracle.internal.hosts.planner.FreeCapacity;

/** Measures a host's heap. Only {@link #isFull} excludes garbage, so no other figure may be the reason for a refusal. Thread-safe. */
public record HeapGauge(World.Threads threads) {
    /** Above this usage, the next regular garbage collection may come too late to give up a replica. */
    private static final int URGENT_PERCENT = 90;

    /** The heap's capacity, or 0 if it is unknown. */
    long maxBytes() {
        return threads.usableHeapBytes();
    }

    /** The bytes that have survived garbage collections, or 0 if that is unknown. Some of them may be garbage by now. */
    long liveBytes() {
        return threads.liveHeapBytes();
    }

    /** The bytes in use now, including all garbage, or 0 if that is unknown. */
    long usedBytes() {
        return threads.usedHeapBytes();
    }

    /** Whether live objects exceed the limit. If the JVM's figures suggest so, this method forces a collection to make sure. */
    boolean isFull() {
        long usedBytes = usedBytes();
        if (!exceeds(usedBytes, FreeCapacity.MAX_HEAP_PERCENT)
                || !(exceeds(usedBytes, URGENT_PERCENT) || seemsFull())) {
            return false;
        }
        threads.collectGarbage();
        return seemsFull();
    }

    private boolean seemsFull() {
        return exceeds(liveBytes(), FreeCapacity.MAX_HEAP_PERCENT);
    }

    private boolean exceeds(long bytes, int percent) {
        return maxBytes() > 0 && bytes > maxBytes() / 100 * percent;
    }
}
