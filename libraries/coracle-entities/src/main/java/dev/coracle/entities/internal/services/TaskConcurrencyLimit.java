package dev.coracle.entities.internal.services;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits how many attempts of one task type run concurrently on a host. Each running attempt holds a slot, and the
 * host's shards share the slots fairly. Thread-safe.
 *
 * <p>A quarter of the slots is reserved for first attempts, so that retries cannot starve new tasks. An attempt that
 * times out releases its slot. Its thread then counts as <em>abandoned</em> until the task's handler returns.
 */
public final class TaskConcurrencyLimit {
    /**
     * A shard's task queue that competes for permits (slots) to run tasks.
     *
     * @param wake called when a slot is free, to make the shard ask again. It must not block
     */
    public record Requester(Object queue, boolean isRetry, Runnable wake) {}

    private final int slots;
    private final int retrySlots;
    private final int maxAbandoned;

    /** The task queues that are waiting for permission to start a task, in the order in which they will be served. */
    private final List<Requester> waiting = new ArrayList<>();

    /** The number of threads that are still stuck in timed-out attempts of each task, by the task's idempotency key. */
    private final Map<String, Integer> abandonedByTask = new HashMap<>();

    private int running;
    private int runningRetries;
    private int abandoned;

    TaskConcurrencyLimit(int slots) {
        this.slots = slots;
        retrySlots = Math.max(1, slots - Math.max(1, slots / 4));
        maxAbandoned = Math.max(32, 4 * slots);
    }

    /**
     * Tries to take a permit (slot) to run one task. If none is free, returns false, and wakes the requester once one
     * becomes free.
     */
    public synchronized boolean tryAcquire(Requester requester) {
        if (!waiting.contains(requester)) {
            waiting.add(requester);
        }
        if (!eligible().contains(requester)) {
            return false;
        }
        waiting.remove(requester);
        running++;
        runningRetries += requester.isRetry ? 1 : 0;
        return true;
    }

    /** Returns the waiting task queues that the concurrency limit now allows to start a task. */
    private List<Requester> eligible() {
        List<Requester> eligible = new ArrayList<>();
        int free = Math.min(slots - running, maxAbandoned - abandoned - running);
        int freeForRetries = retrySlots - runningRetries;
        for (int i = 0; i < waiting.size() && eligible.size() < free; i++) {
            if (!waiting.get(i).isRetry || freeForRetries-- > 0) {
                eligible.add(waiting.get(i));
            }
        }
        return eligible;
    }

    /** Removes a task queue from the waiting list, because it no longer needs to start a task. */
    public void withdraw(Requester requester) {
        boolean wasWaiting;
        synchronized (this) {
            wasWaiting = waiting.remove(requester);
        }
        if (wasWaiting) {
            wakeEligible();
        }
    }

    /** Releases the slot of an attempt that has finished. */
    public void release(boolean isRetry) {
        synchronized (this) {
            running--;
            runningRetries -= isRetry ? 1 : 0;
        }
        wakeEligible();
    }

    /**
     * Stops counting a timed-out attempt toward the concurrency limit. Its thread is counted as stuck (abandoned) until
     * the handler returns.
     */
    public void abandon(boolean isRetry, String idempotencyKey) {
        synchronized (this) {
            abandoned++;
            abandonedByTask.merge(idempotencyKey, 1, Integer::sum);
        }
        release(isRetry);
    }

    /**
     * Records that the handler of a timed-out attempt has finally returned, so that its thread no longer counts as
     * stuck.
     */
    public void onAbandonedReturn(String idempotencyKey) {
        synchronized (this) {
            abandoned--;
            abandonedByTask.computeIfPresent(idempotencyKey, (key, count) -> count == 1 ? null : count - 1);
        }
        wakeEligible();
    }

    /**
     * Returns whether a task's retry must wait, because an earlier attempt still hangs and many threads are stuck.
     * Without this check, a few tasks that always hang could use up all threads.
     */
    public synchronized boolean isStillHanging(String idempotencyKey) {
        return abandoned >= maxAbandoned / 2 && abandonedByTask.containsKey(idempotencyKey);
    }

    /**
     * Returns the number of threads stuck in timed-out attempts if there are so many that no attempt can start, and
     * otherwise 0.
     */
    public synchronized int blockingThreads() {
        return abandoned >= maxAbandoned ? abandoned : 0;
    }

    private void wakeEligible() {
        List<Requester> next;
        synchronized (this) {
            next = waiting.isEmpty() ? List.of() : eligible();
        }
        next.forEach(requester -> requester.wake.run());
    }
}
