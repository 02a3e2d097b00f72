package dev.coracle.store.internal.lock;

import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Limits the number of lock requests in flight, and queues the rest in order. Otherwise thousands of waiters that
 * arrive or leave together would exhaust the process's limit on pending requests, and the application's other requests
 * would be refused. The queue holds at most one request per waiter or holder. Thread-safe.
 */
final class LockRequestThrottle {
    private static final int MAX_RUNNING = 1024;

    private final StoreCallbackScheduler scheduler;

    /** The requests in flight. Guarded by {@code this}, like {@link #waiting}. */
    private final Set<Call> running = new HashSet<>();

    private final Set<Call> waiting = new LinkedHashSet<>();

    LockRequestThrottle(StoreCallbackScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Sends a request immediately, or queues it if the maximum number of requests is already in flight. */
    CompletableFuture<StoreResponse> send(Supplier<CompletableFuture<StoreResponse>> request) {
        Call call = new Call(request);
        scheduler.whenDone(call.reply, () -> leave(call));
        // Start the request through the scheduler, which catches any error and fails call.reply. That failure runs the
        // callback registered above, which removes the request from the running set.
        scheduler.whenDone(
                CompletableFuture.completedFuture(true),
                (now, failure) -> {
                    if (maybeEnter(call)) {
                        call.start();
                    }
                },
                StoreCallbackScheduler.failing(call.reply));
        return call.reply;
    }

    private synchronized boolean maybeEnter(Call call) {
        if (running.size() < MAX_RUNNING) {
            return running.add(call);
        }
        waiting.add(call);
        return false;
    }

    /**
     * Removes a finished call from the running or queued calls. If it was running, the next queued call is started.
     * This method is idempotent, so it is safe to call again if it throws.
     */
    private synchronized void leave(Call call) {
        waiting.remove(call);
        if (running.contains(call) && !waiting.isEmpty()) {
            Call next = waiting.iterator().next();
            running.add(next);
            // Start in a new task to avoid deep recursion, since all queued calls may fail immediately.
            scheduler.schedule(next::start, 0, StoreCallbackScheduler.failing(next.reply));
            waiting.remove(next);
        }
        running.remove(call);
    }

    private final class Call {
        final CompletableFuture<StoreResponse> reply = new CompletableFuture<>();
        private final Supplier<CompletableFuture<StoreResponse>> request;

        Call(Supplier<CompletableFuture<StoreResponse>> request) {
            this.request = request;
        }

        void start() {
            scheduler.whenDone(
                    request.get(),
                    (answer, failure) -> {
                        var unused = failure == null ? reply.complete(answer) : reply.completeExceptionally(failure);
                    },
                    StoreCallbackScheduler.failing(reply));
        }
    }
}
