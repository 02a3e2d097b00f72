package dev.coracle.internal.future;

import dev.coracle.World;
import dev.coracle.internal.application.ApplicationCodeGuard;
import dev.coracle.node.transport.Burst;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's callbacks on promises that a node thread has completed. A single task on an internal executor
 * processes all pending promises as a batch. Node threads never call the application's executor, so that executor is
 * free to block, reject tasks, or run them inline.
 *
 * <p>A callback may wait for another promise of the same batch. To prevent a deadlock, a second thread takes over the
 * rest of the batch. It starts immediately or, within a {@link Burst}, after a short delay.
 */
public final class CallbackDispatcher implements Executor {
    /**
     * The minimum number of promises for which callbacks run in a {@link Burst}, which defers and batches the work that
     * they submit. For fewer promises, the burst's timer causes more thread wake-ups than the batching saves.
     */
    private static final int LARGE_BATCH = 32;

    private static final ThreadLocal<Boolean> WITHOUT_WAITS = ThreadLocal.withInitial(() -> false);

    private final World.Threads threads;
    private final Executor worldExecutor;
    private final @Nullable Executor application;
    private final Runnable drain = this::drain;
    private final Burst.Flush startDrain = this::startDrain;

    /** The top of the linked stack of pending promises, or null if the stack is empty. */
    private final AtomicReference<@Nullable RequestPromise<?>> newest = new AtomicReference<>();

    /**
     * Whether promises may be pending with no task to process them, because no thread could be started. The next
     * {@link #add} tries again to start one.
     */
    private volatile boolean stranded;

    private volatile BooleanSupplier insideApply = () -> false;

    /**
     * Creates a dispatcher.
     *
     * @param application the application's executor for callbacks, or null to use the internal executor
     */
    public CallbackDispatcher(World.Threads threads, @Nullable Executor application) {
        this.threads = threads;
        this.worldExecutor = threads.dependents();
        this.application = application;
    }

    /**
     * Creates a promise for a request that may need the applier thread. Waiting for the promise inside the member's
     * {@code apply} throws an exception, because the wait could deadlock.
     */
    public <T extends @Nullable Object> RequestPromise<T> newPromise() {
        return new RequestPromise<>(this, true);
    }

    /** Creates a promise for a request that never needs the applier thread. Any thread may wait for this promise. */
    public <T extends @Nullable Object> RequestPromise<T> newUnguardedPromise() {
        return new RequestPromise<>(this, false);
    }

    /** Sets the check that tells whether the current thread is inside the member's {@code apply}. */
    public void forbidWaitsWhen(BooleanSupplier isInsideApply) {
        insideApply = isInsideApply;
    }

    /**
     * Runs code while forbidding it to wait for a request of any member or client in this process. Such a request might
     * depend on the code's own group, and would then deadlock.
     */
    public static <T> T withoutWaits(Supplier<T> code) {
        WITHOUT_WAITS.set(true);
        try {
            return code.get();
        } finally {
            WITHOUT_WAITS.set(false);
        }
    }

    boolean isInsideApply() {
        return WITHOUT_WAITS.get() || insideApply.getAsBoolean();
    }

    /**
     * Throws {@code IllegalStateException} if the current thread is running a command or query, where waiting for a
     * request would deadlock.
     */
    void refuseInsideApply() {
        if (WITHOUT_WAITS.get()) {
            throw new IllegalStateException(
                    "a command or query must not wait for a request: its group does nothing else until it returns. Make the request before or after it");
        }
        if (isInsideApply()) {
            throw new IllegalStateException(
                    "apply must not wait for a request: the member applies and reads nothing"
                            + " until apply returns. Use the state directly, or make the request after the command has completed");
        }
    }

    /**
     * Called before an application thread blocks on a future. Flushes the thread's deferred work, and notifies the
     * thread scheduler.
     */
    void beforeWait(CompletableFuture<?> future) {
        Burst.flushNow();
        threads.beforeWait(future);
    }

    /**
     * Queues a completed promise so that its callbacks run on another thread. Must be called at most once per promise.
     */
    void add(RequestPromise<?> promise) {
        RequestPromise<?> previous;
        do {
            previous = newest.get();
            promise.previous = previous;
        } while (!newest.compareAndSet(previous, promise));
        if ((previous == null || stranded) && !Burst.defer(startDrain)) {
            startDrain();
        }
    }

    private void startDrain() {
        stranded = false;
        if (!start(drain)) {
            stranded = true;
        }
    }

    /** Runs a promise's callbacks on another thread. The promise may already be queued. */
    void settle(RequestPromise<?> promise) {
        if (!start(() -> deliver(promise))) {
            deliver(promise);
        }
    }

    /** Runs an asynchronous stage for which the application has specified no executor. */
    @Override
    public void execute(Runnable stage) {
        if (!start(() -> runCallback(stage))) {
            throw new RejectedExecutionException("no thread can be started for a callback");
        }
    }

    /** Runs a task on another thread. Returns false if no thread can be started. */
    private boolean start(Runnable task) {
        try {
            worldExecutor.execute(task);
        } catch (RuntimeException | OutOfMemoryError rejected) {
            try {
                threads.runToEnd("coracle-callback", task);
            } catch (OutOfMemoryError noThread) {
                return false;
            }
        }
        return true;
    }

    private void drain() {
        // Take the whole stack before allocating anything. A new task is started only when the stack is empty, so an
        // OutOfMemoryError before this point would stall all later callbacks.
        RequestPromise<?> promise = newest.getAndSet(null);
        List<RequestPromise<?>> batch = new ArrayList<>();
        while (promise != null) {
            batch.add(promise);
            RequestPromise<?> previous = promise.previous;
            promise.previous = null;
            promise = previous;
        }
        Collections.reverse(batch);
        Burst.run(batch.size() < LARGE_BATCH ? 1 : batch.size(), () -> deliverBatch(batch, new AtomicInteger()));
    }

    private void deliverBatch(List<RequestPromise<?>> batch, AtomicInteger next) {
        Burst.Flush share = () -> {
            if (next.get() < batch.size()) {
                start(() -> deliverBatch(batch, next));
            }
        };
        if (next.get() < batch.size() - 1 && !Burst.defer(share)) {
            share.flush();
        }
        for (int i = next.getAndIncrement(); i < batch.size(); i = next.getAndIncrement()) {
            deliver(batch.get(i));
        }
    }

    private void deliver(RequestPromise<?> promise) {
        if (application == null || promise.getNumberOfDependents() == 0) {
            promise.settle();
        } else {
            runCallback(promise::settle);
        }
    }

    private void runCallback(Runnable callback) {
        if (application == null) {
            callback.run();
            return;
        }
        try {
            ApplicationCodeGuard.run(application::execute, callback);
        } catch (ApplicationCodeGuard.FailedException rejected) {
            callback.run();
        }
    }
}
