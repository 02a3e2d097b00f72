package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.planner.HostFreeCapacityCalculator;

/**
 * Measures a host's heap usage. Only {@link #isFull} may be used to decide whether to refuse a replica, because the
 * other measurements include garbage. Thread-safe.
 */
public record HeapGauge(World.Threads threads) {
    /**
     * The heap usage, in percent, above which this class forces a garbage collection to find out how much of the heap
     * is live. The next regular collection could come too late to abort a replica that is being moved to this host.
     */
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

    /**
     * Returns whether live objects exceed the permitted share of the heap. If the JVM's figures suggest that they do,
     * this method forces a garbage collection to confirm it.
     */
    boolean isFull() {
        long usedBytes = usedBytes();
        if (!exceeds(usedBytes, HostFreeCapacityCalculator.MAX_HEAP_PERCENT)
                || !(exceeds(usedBytes, URGENT_PERCENT) || seemsFull())) {
            return false;
        }
        threads.collectGarbage();
        return seemsFull();
    }

    private boolean seemsFull() {
        return exceeds(liveBytes(), HostFreeCapacityCalculator.MAX_HEAP_PERCENT);
    }

    private boolean exceeds(long bytes, int percent) {
        return maxBytes() > 0 && bytes > maxBytes() / 100 * percent;
    }
}
