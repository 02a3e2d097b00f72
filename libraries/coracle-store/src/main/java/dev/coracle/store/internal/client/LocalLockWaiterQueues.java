package dev.coracle.store.internal.client;

import dev.coracle.store.Span;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Tracks this process's waiters for each lock, in queue order. Only the oldest local waiter polls the cluster, because
 * the others cannot acquire the lock before it does. Thread-safe.
 */
public final class LocalLockWaiterQueues {
    /**
     * This process's waiters, by the key range of their lock and then by the create revision of their own key. A lock
     * without local waiters has no entry.
     */
    private final Map<Span, NavigableMap<Long, CompletableFuture<Boolean>>> queues = new HashMap<>();

    LocalLockWaiterQueues() {}

    /**
     * Adds a waiter for a lock. The caller must later call {@link #leave}. The returned future completes when this
     * waiter becomes the oldest one in this process. It also completes if the waiter is woken explicitly or leaves the
     * queue.
     */
    public synchronized CompletableFuture<Boolean> join(Span queue, long createRevision) {
        NavigableMap<Long, CompletableFuture<Boolean>> waiters =
                queues.computeIfAbsent(queue, unused -> new TreeMap<>());
        CompletableFuture<Boolean> oldest = new CompletableFuture<>();
        waiters.put(createRevision, oldest);
        if (waiters.firstKey() == createRevision) {
            oldest.complete(true);
        }
        return oldest;
    }

    /**
     * Returns whether this process has another lock waiter behind the given one, and that next waiter has not been
     * woken yet.
     */
    public synchronized boolean isNextAsleep(Span queue, long createRevision) {
        Map.Entry<Long, CompletableFuture<Boolean>> next = waitersOf(queue).higherEntry(createRevision);
        return next != null && !next.getValue().isDone();
    }

    /** Wakes this process's lock waiters that joined the lock's queue before the given store revision. */
    public void wakeBefore(Span queue, long revision) {
        List<CompletableFuture<Boolean>> older;
        synchronized (this) {
            older = List.copyOf(waitersOf(queue).headMap(revision).values());
        }
        older.forEach(waiter -> waiter.complete(true));
    }

    private NavigableMap<Long, CompletableFuture<Boolean>> waitersOf(Span queue) {
        return queues.getOrDefault(queue, Collections.emptyNavigableMap());
    }

    /**
     * Removes a waiter and wakes the oldest remaining one. Idempotent, so it can be called again after it has thrown.
     */
    public void leave(Span queue, long createRevision) {
        CompletableFuture<Boolean> own;
        CompletableFuture<Boolean> next = null;
        synchronized (this) {
            NavigableMap<Long, CompletableFuture<Boolean>> waiters = queues.get(queue);
            if (waiters == null) {
                return;
            }
            Map.Entry<Long, CompletableFuture<Boolean>> first = waiters.firstEntry();
            if (first != null && first.getKey() == createRevision) {
                first = waiters.higherEntry(createRevision);
            }
            own = waiters.remove(createRevision);
            if (first == null) {
                queues.remove(queue);
            } else {
                next = first.getValue();
            }
        }
        if (own != null) {
            own.complete(false);
        }
        if (next != null) {
            next.complete(true);
        }
    }
}
