package dev.coracle.entities.internal.services;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits the attempts that one host runs for one type of task, and shares them fairly among the host's shards. Each running
 * attempt holds a slot. Thread-safe.
 *
 * <p>Retries leave a quarter of the slots to first attempts, so tasks that keep timing out do not hold up new ones. An
 * attempt that has timed out gives up its slot, and its thread counts as <em>abandoned</em> until the handler returns.
 */
public final class TaskConcurrencyLimit {
    /**
     * One of a shard's queues of tasks.
     *
     * @param wake makes the shard ask for a slot again. It must not block
     */
    public record Requester(Object queue, boolean isRetry, Runnable wake) {}

    private final int slots;
    private final int retrySlots;
    private final int maxAbandoned;

    /** The requesters that were refused a slot, in the order in which they get one. */
    private final List<Requester> waiting = new ArrayList<>();

    /** The number of abandoned threads of each task, by idempotency key. */
    private final Map<String, Integer> abandonedByTask = new HashMap<>();

    private int running;
    private int runningRetries;
    private int abandoned;

    TaskConcurrencyLimit(int slots) {
        this.slots = slots;
        retrySlots = Math.max(1, slots - Math.max(1, slots / 4));
        maxAbandoned = Math.max(32, 4 * slots);
    }

    /** Takes a slot. If none is available, returns false, and wakes the requester when one is. */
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

    /** Returns the waiting requesters for which a slot is free. */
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

    /** Withdraws a requester that no longer needs a slot. */
    public void withdraw(Requester requester) {
        boolean wasWaiting;
        synchronized (this) {
            wasWaiting = waiting.remove(requester);
        }
        if (wasWaiting) {
            wakeEligible();
        }
    }

    /** Returns the slot of an attempt whose handler has returned. */
    public void release(boolean isRetry) {
        synchronized (this) {
            running--;
            runningRetries -= isRetry ? 1 : 0;
        }
        wakeEligible();
    }

    /** Returns the slot of an attempt whose handler is still running. */
    public void abandon(boolean isRetry, String idempotencyKey) {
        synchronized (this) {
            abandoned++;
            abandonedByTask.merge(idempotencyKey, 1, Integer::sum);
        }
        release(isRetry);
    }

    /** Notes that the handler of an abandoned attempt has returned. */
    public void onAbandonedReturn(String idempotencyKey) {
        synchronized (this) {
            abandoned--;
            abandonedByTask.computeIfPresent(idempotencyKey, (key, count) -> count == 1 ? null : count - 1);
        }
        wakeEligible();
    }

    /**
     * Returns true if a task must not get another thread, because an earlier attempt still hangs and threads are scarce. A
     * few tasks that always hang could otherwise use up all threads.
     */
    public synchronized boolean isStillHanging(String idempotencyKey) {
        return abandoned >= maxAbandoned / 2 && abandonedByTask.containsKey(idempotencyKey);
    }

    /** Returns the number of abandoned threads if they keep all further attempts from starting, and otherwise 0. */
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
