package dev.coracle.effects;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The services of a group's client, for operations that consist of several requests. Thread-safe. For Coracle's own
 * modules; applications do not need this interface.
 */
public interface ClientEnvironment {
    /** Returns the time of the client's monotonic clock, in nanoseconds. */
    long nanoTime();

    /** Runs a task, which must not block, after a delay. Once the client is closed, the task runs early or never. */
    void schedule(Runnable task, long delayNanos);

    /** Returns true if the client or its host has stopped. */
    boolean isClosed();

    /** Runs a task when the client is closed. The task must not block. */
    void whenClosed(Runnable task);

    /** Returns an incomplete future like those that the client's requests return. */
    <T> CompletableFuture<T> newFuture();

    /** Completes a future from {@link #newFuture}. Its callbacks run on the client's callback threads. */
    <T> void complete(CompletableFuture<T> future, T value);

    /** Fails a future from {@link #newFuture}. Its callbacks run on the client's callback threads. */
    void fail(CompletableFuture<?> future, Throwable failure);

    /** Returns the object that the client's users share under the given key, and creates it on first use. */
    Object attachment(Object key, Supplier<?> factory);
}
