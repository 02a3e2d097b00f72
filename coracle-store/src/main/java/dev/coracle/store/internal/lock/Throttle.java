package dev.coracle.store.internal.lock;

import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Reply;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lets a limited number of requests be under way, and the others follow in order. Thousands of waiters that come or go at once
 * would otherwise exhaust the process's quota, and the application's other requests would be refused. Its queue has at most one
 * request of each claim. Thread-safe.
 */
final class Throttle {
    private static final int MAX_RUNNING = 1024;

    private final Scheduler scheduler;

    /** Guarded by this, like {@link #waiting}, which is empty unless this is full. */
    private final Set<CompletableFuture<Reply>> running = new HashSet<>();

    private final Map<CompletableFuture<Reply>, Runnable> waiting = new LinkedHashMap<>();

    Throttle(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Makes a request at most once, now or later. */
    CompletableFuture<Reply> send(Supplier<CompletableFuture<Reply>> request) {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        Runnable start = () -> scheduler.whenDone(
                request.get(),
                (answer, failure) -> {
                    var unused = failure == null ? reply.complete(answer) : reply.completeExceptionally(failure);
                },
                Scheduler.failing(reply));
        scheduler.whenDone(reply, () -> leave(reply));
        // As a step, so that an error ends the reply for certain, and frees its place.
        scheduler.whenDone(
                CompletableFuture.completedFuture(true),
                (now, failure) -> {
                    if (maybeEnter(reply, start)) {
                        start.run();
                    }
                },
                Scheduler.failing(reply));
        return reply;
    }

    private synchronized boolean maybeEnter(CompletableFuture<Reply> reply, Runnable start) {
        if (running.size() < MAX_RUNNING) {
            return running.add(reply);
        }
        waiting.put(reply, start);
        return false;
    }

    /** Passes the place on. It does no harm twice, and a second call makes up for one that has thrown. */
    private synchronized void leave(CompletableFuture<Reply> reply) {
        waiting.remove(reply);
        if (running.contains(reply) && !waiting.isEmpty()) {
            Map.Entry<CompletableFuture<Reply>, Runnable> next =
                    waiting.entrySet().iterator().next();
            running.add(next.getKey());
            // On a stack of its own, since all that wait may fail at once.
            scheduler.schedule(next.getValue(), 0, Scheduler.failing(next.getKey()));
            waiting.remove(next.getKey());
        }
        running.remove(reply);
    }
}
