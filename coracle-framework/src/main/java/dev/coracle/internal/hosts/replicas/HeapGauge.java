package dev.coracle.internal.hosts.replicas;

import dev.coracle.World;
import dev.coracle.internal.hosts.planner.Rooms;
import dev.coracle.node.Clock;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Tells how full a host's heap is. It forces a collection only if garbage would otherwise decide about a replica. Thread-safe. */
public final class HeapGauge {
    /** Above this use, the next ordinary collection may come too late to give up a replica. */
    private static final int URGENT_PERCENT = 90;

    /** The planner's requests cost at most one part in so many of the time. */
    private static final int REST_FACTOR = 1_000;

    /** The same while replicas are being dropped. */
    private static final int SHORT_REST_FACTOR = 50;

    private static final List<Integer> RELEASE_SECONDS = List.of(3, 12, 36);

    private final World.Threads threads;
    private final Clock clock;
    private volatile long restUntilNanos;
    private volatile long shortRestUntilNanos;

    public HeapGauge(World.Threads threads, Clock clock) {
        this.threads = threads;
        this.clock = clock;
        restUntilNanos = clock.nanoTime();
        shortRestUntilNanos = restUntilNanos;
    }

    /** 0 if it is not known, like the next two. */
    long maxBytes() {
        return threads.usableHeapBytes();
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
            long tookNanos = clock.nanoTime() - startNanos;
            restUntilNanos = startNanos + REST_FACTOR * tookNanos;
            shortRestUntilNanos = startNanos + SHORT_REST_FACTOR * tookNanos;
        }
    }

    /** A replica's state has become garbage, so the next {@link #refresh} is worth its cost. */
    void onRelease() {
        restUntilNanos = shortRestUntilNanos;
    }

    /**
     * Frees the state of a replica that was given up. An idle host would otherwise seem full for long, and take no other. Timers and
     * closing connections refer to the replica for some seconds, so this tries a few times.
     */
    void afterGivingUp(World.Worker worker) {
        for (int seconds : RELEASE_SECONDS) {
            worker.schedule(
                    () -> {
                        if (seemsFull()) {
                            threads.collectGarbage();
                        }
                    },
                    TimeUnit.SECONDS.toNanos(seconds));
        }
    }

    private boolean exceeds(long bytes, int percent) {
        return maxBytes() > 0 && bytes > maxBytes() / 100 * percent;
    }
}
