package dev.coracle.internal.command;

import dev.coracle.effects.ClientEnvironment;
import dev.coracle.internal.future.RequestPromise;
import dev.coracle.internal.request.PendingRequestTracker;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Gives Coracle's other modules the clock, timer and promises that a client's requests use. */
final class RequestSenderEnvironment implements ClientEnvironment {
    private final PendingRequestTracker requests;

    RequestSenderEnvironment(PendingRequestTracker requests) {
        this.requests = requests;
    }

    @Override
    public long nanoTime() {
        return requests.route().nanoTime();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        requests.route().schedule(task, delayNanos);
    }

    @Override
    public boolean isClosed() {
        return requests.route().hasStopped();
    }

    @Override
    public void whenClosed(Runnable task) {
        var unused = requests.route().closed.thenRun(task);
    }

    @Override
    public <T> CompletableFuture<T> newFuture() {
        return requests.newPromise();
    }

    @Override
    public <T> void complete(CompletableFuture<T> future, T value) {
        ((RequestPromise<T>) future).answer(value);
    }

    @Override
    public void fail(CompletableFuture<?> future, Throwable failure) {
        ((RequestPromise<?>) future).fail(failure);
    }

    @Override
    public Object attachment(Object key, Supplier<?> factory) {
        return requests.route().attachments.computeIfAbsent(key, absent -> factory.get());
    }
}
