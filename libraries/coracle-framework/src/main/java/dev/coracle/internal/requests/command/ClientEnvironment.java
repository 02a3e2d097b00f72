package dev.coracle.internal.requests.command;

import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Gives Coracle's other modules the clock, timer and promises that a client's requests use. Thread-safe. */
public final class ClientEnvironment {
    private final PendingRequestTracker requests;

    ClientEnvironment(PendingRequestTracker requests) {
        this.requests = requests;
    }

    /** Returns the time of the client's monotonic clock, in nanoseconds. */
    public long nanoTime() {
        return requests.route().nanoTime();
    }

    /** Runs a task, which must not block, after a delay. Once the client is closed, the task runs early or never. */
    public void schedule(Runnable task, long delayNanos) {
        requests.route().schedule(task, delayNanos);
    }

    /** Runs a task, which may block, on one of the client's own threads. */
    public void execute(Runnable task) {
        ((CallbackDispatcher) newFuture().defaultExecutor()).executeInternally(task);
    }

    /** Returns true if the client or its host has stopped. */
    public boolean isClosed() {
        return requests.route().hasStopped();
    }

    /** Runs a task when the client is closed. The task must not block. */
    public void whenClosed(Runnable task) {
        var unused = requests.route().closed.thenRun(task);
    }

    /** Returns an incomplete future like those that the client's requests return. */
    public <T> CompletableFuture<T> newFuture() {
        return requests.newPromise();
    }

    /** Completes a future from {@link #newFuture}. Its callbacks run on the client's callback threads. */
    public <T> void complete(CompletableFuture<T> future, T value) {
        ((RequestPromise<T>) future).answer(value);
    }

    /** Fails a future from {@link #newFuture}. Its callbacks run on the client's callback threads. */
    public void fail(CompletableFuture<?> future, Throwable failure) {
        ((RequestPromise<?>) future).fail(failure);
    }

    /** Returns the object that the client's users share under the given key, and creates it on first use. */
    public Object attachment(Object key, Supplier<?> factory) {
        return requests.route().attachments.computeIfAbsent(key, absent -> factory.get());
    }
}
