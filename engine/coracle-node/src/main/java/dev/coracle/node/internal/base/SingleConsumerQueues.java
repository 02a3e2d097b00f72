package dev.coracle.node.internal.base;

import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jctools.queues.atomic.MpscGrowableAtomicArrayQueue;
import org.jctools.queues.atomic.SpscUnboundedAtomicArrayQueue;

/**
 * Creates single-consumer queues that start small and grow on demand. That saves memory in a process with thousands of
 * idle nodes.
 */
public final class SingleConsumerQueues {
    private static final int INITIAL_CAPACITY = 32;

    private SingleConsumerQueues() {}

    /** Returns a queue for any number of producers. Its capacity is rounded up to a power of two. */
    public static <T> Queue<T> bounded(int capacity) {
        return capacity <= INITIAL_CAPACITY
                ? new MpscAtomicArrayQueue<>(capacity)
                : new MpscGrowableAtomicArrayQueue<>(INITIAL_CAPACITY, capacity);
    }

    /**
     * Returns an unbounded queue between the event loop and a worker. The event loop must limit the number of
     * outstanding items itself.
     */
    public static <T> Queue<T> ofWork() {
        return new SpscUnboundedAtomicArrayQueue<>(INITIAL_CAPACITY);
    }
}
