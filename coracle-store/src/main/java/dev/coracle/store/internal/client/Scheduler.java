package dev.coracle.store.internal.client;

import dev.coracle.World;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/** A store's clock, timer and threads, all from its {@link World}, so that the store can be simulated whole. */
public final class Scheduler implements AutoCloseable {
    private final World world;
    private final World.Worker timer;

    /** The tasks that have not run, by number. Whoever removes one runs it. Guarded by this, like the fields below. */
    private final Map<Long, Runnable> scheduled = new LinkedHashMap<>();

    private long lastNumber;
    private boolean closed;

    public Scheduler(World world) {
        this.world = world;
        timer = world.threads().worker("coracle-store-timer");
    }

    public long nanoTime() {
        return world.clock().nanoTime();
    }

    /** The threads that may run the application's code. */
    public Executor callbacks() {
        return world.threads().dependents();
    }

    /**
     * Runs a task on the timer's thread, which must never run the application's code. After the close, tasks run at once on
     * the {@link #callbacks} instead, and must not schedule themselves again.
     */
    public synchronized void schedule(Runnable task, long delayNanos) {
        if (closed) {
            callbacks().execute(task);
            return;
        }
        long number = ++lastNumber;
        scheduled.put(number, task);
        timer.schedule(() -> take(number).ifPresent(Runnable::run), delayNanos);
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    private synchronized Optional<Runnable> take(long number) {
        return Optional.ofNullable(scheduled.remove(number));
    }

    /** Waits until a future is done. */
    public void await(CompletableFuture<?> future) throws InterruptedException {
        world.threads().await(future);
    }

    /** Waits for a future that is certain to end, and keeps an interrupt for later. Throws what it has failed with. */
    public <T> T join(CompletableFuture<T> future) {
        boolean interrupted = false;
        while (!future.isDone()) {
            try {
                await(future);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        try {
            return future.join();
        } catch (CompletionException e) {
            throw Failures.onThisThread(e);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        timer.close();
        scheduled.values().forEach(callbacks()::execute);
        scheduled.clear();
    }
}
