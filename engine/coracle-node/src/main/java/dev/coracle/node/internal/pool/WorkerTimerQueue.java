package dev.coracle.node.internal.pool;

import dev.coracle.node.internal.pool.WorkerScheduler.Handle;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * A priority queue of a pool's workers (agents), ordered by the time at which each must run next. Unlike a
 * {@code PriorityQueue}, it removes any element in logarithmic time. Only {@link #reserve} allocates memory. Not
 * thread-safe.
 */
final class WorkerTimerQueue {
    /** The {@code timerIndex} of a worker that is not in this queue. */
    static final int NONE = -1;

    /** A binary heap ordered by {@code dueNanos}. Each element's {@code timerIndex} is its position. */
    private final ArrayList<Handle> heap = new ArrayList<>();

    void reserve(int agents) {
        heap.ensureCapacity(agents);
    }

    @Nullable
    Handle earliest() {
        return heap.isEmpty() ? null : heap.get(0);
    }

    /** Schedules a worker to run at {@code dueNanos}, replacing any earlier schedule. */
    void set(Handle handle, long dueNanos) {
        if (handle.timerIndex == NONE) {
            handle.dueNanos = dueNanos;
            heap.add(handle);
            sift(handle, heap.size() - 1);
        } else if (handle.dueNanos != dueNanos) {
            handle.dueNanos = dueNanos;
            sift(handle, handle.timerIndex);
        }
    }

    /** Removes the agent's timer, if it has one. */
    void remove(Handle handle) {
        int index = handle.timerIndex;
        if (index != NONE) {
            handle.timerIndex = NONE;
            Handle last = heap.remove(heap.size() - 1);
            if (index < heap.size()) {
                sift(last, index);
            }
        }
    }

    /**
     * Puts {@code handle} into the heap, starting at the vacant position {@code index} and sifting up or down to
     * restore the heap order.
     */
    private void sift(Handle handle, int index) {
        while (index > 0 && isEarlier(handle, heap.get((index - 1) / 2))) {
            put(heap.get((index - 1) / 2), index);
            index = (index - 1) / 2;
        }
        for (int child = 2 * index + 1; child < heap.size(); child = 2 * index + 1) {
            if (child + 1 < heap.size() && isEarlier(heap.get(child + 1), heap.get(child))) {
                child++;
            }
            if (!isEarlier(heap.get(child), handle)) {
                break;
            }
            put(heap.get(child), index);
            index = child;
        }
        put(handle, index);
    }

    private void put(Handle handle, int index) {
        heap.set(index, handle);
        handle.timerIndex = index;
    }

    private static boolean isEarlier(Handle one, Handle other) {
        return one.dueNanos - other.dueNanos < 0;
    }
}
