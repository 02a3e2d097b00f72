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
 * The waiters of one process, by lock and in the order of its queue. The others cannot go before the oldest, so they need
 * not ask for their turn, and cost the cluster nothing while they wait. Thread-safe.
 */
public final class LocalQueues {
    /** By create revision. No inner map stays empty. */
    private final Map<Span, NavigableMap<Long, CompletableFuture<Boolean>>> queues = new HashMap<>();

    LocalQueues() {}

    /** Adds a waiter, which must {@link #leave}. Completes when no older one is left, or it is woken or has left. */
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

    /** Whether the waiter behind another one exists, and has not been woken. */
    public synchronized boolean isNextAsleep(Span queue, long createRevision) {
        Map.Entry<Long, CompletableFuture<Boolean>> next = waitersOf(queue).higherEntry(createRevision);
        return next != null && !next.getValue().isDone();
    }

    /** Wakes the waiters that are older than a revision. */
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

    /** Removes a waiter. It does no harm twice, and a second call makes up for one that has thrown. */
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
