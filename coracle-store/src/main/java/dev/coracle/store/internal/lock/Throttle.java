package dev.coracle.store.internal.lock;

import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Reply;
import java.util.HashSet;
import java.util.LinkedHashSet;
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
    private final Set<Call> running = new HashSet<>();

    private final Set<Call> waiting = new LinkedHashSet<>();

    Throttle(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Makes a request at most once, now or later. */
    CompletableFuture<Reply> send(Supplier<CompletableFuture<Reply>> request) {
        Call call = new Call(request);
        scheduler.whenDone(call.reply, () -> leave(call));
        // As a step, so that an error ends the reply for certain, and frees its place.
        scheduler.whenDone(
                CompletableFuture.completedFuture(true),
                (now, failure) -> {
                    if (maybeEnter(call)) {
                        call.start();
                    }
                },
                Scheduler.failing(call.reply));
        return call.reply;
    }

    private synchronized boolean maybeEnter(Call call) {
        if (running.size() < MAX_RUNNING) {
            return running.add(call);
        }
        waiting.add(call);
        return false;
    }

    /** Passes the place on. It does no harm twice, and a second call makes up for one that has thrown. */
    private synchronized void leave(Call call) {
        waiting.remove(call);
        if (running.contains(call) && !waiting.isEmpty()) {
            Call next = waiting.iterator().next();
            running.add(next);
            // On a stack of its own, since all that wait may fail at once.
            scheduler.schedule(next::start, 0, Scheduler.failing(next.reply));
            waiting.remove(next);
        }
        running.remove(call);
    }

    private final class Call {
        final CompletableFuture<Reply> reply = new CompletableFuture<>();
        private final Supplier<CompletableFuture<Reply>> request;

        Call(Supplier<CompletableFuture<Reply>> request) {
            this.request = request;
        }

        void start() {
            scheduler.whenDone(
                    request.get(),
                    (answer, failure) -> {
                        var unused = failure == null ? reply.complete(answer) : reply.completeExceptionally(failure);
                    },
                    Scheduler.failing(reply));
        }
    }
}
