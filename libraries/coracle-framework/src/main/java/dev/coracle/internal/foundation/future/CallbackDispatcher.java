package dev.coracle.internal.foundation.future;

import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.transport.FlushBatcher;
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
 * rest of the batch. It starts immediately or, within a {@link FlushBatcher}, after a short delay.
 */
public final class CallbackDispatcher implements Executor {
    /**
     * The minimum number of completed promises for which the callbacks are run in a {@link FlushBatcher}. The batcher
     * collects the work that the callbacks submit, and submits it all together. With fewer promises, the batcher's
     * timer would cause more thread wake-ups than the batching saves.
     */
    private static final int LARGE_BATCH = 32;

    private static final ThreadLocal<Boolean> WITHOUT_WAITS = ThreadLocal.withInitial(() -> false);

    private final World.Threads threads;
    private final Executor worldExecutor;
    private final @Nullable Executor application;
    private final Runnable drain = this::drain;
    private final FlushBatcher.Flush startDrain = this::startDrain;

    /** The top of the linked stack of pending promises, or null if the stack is empty. */
    private final AtomicReference<@Nullable RequestPromise<?>> newest = new AtomicReference<>();

    /**
     * Whether starting a thread to run the callbacks has failed, so that pending promises may be left unprocessed. The
     * next call of {@link #add} or {@link #retryIfStranded} tries again to start the thread.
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
     * Creates a promise for a request that may need the state machine's thread. Waiting for the promise inside the
     * member's {@code apply} throws an exception, because the wait could deadlock.
     */
    public <T extends @Nullable Object> RequestPromise<T> newPromise() {
        return new RequestPromise<>(this, true);
    }

    /**
     * Creates a promise for a request that never needs the state machine's thread. Any thread may wait for this
     * promise.
     */
    public <T extends @Nullable Object> RequestPromise<T> newUnguardedPromise() {
        return new RequestPromise<>(this, false);
    }

    /**
     * Sets the predicate that tells whether the current thread is inside the state machine's {@code apply} method. If
     * such a thread waits for a request that only the state machine's thread can complete, it gets an exception instead
     * of deadlocking.
     */
    public void forbidWaitsWhen(BooleanSupplier isInsideApply) {
        insideApply = isInsideApply;
    }

    /**
     * Runs {@code code}, and makes any attempt by that code to wait for a Raft request throw an exception. This applies
     * to the requests of all members and clients in this process. Any of them might depend on the group that is running
     * the code, so waiting could deadlock.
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
     * Called before an application thread blocks on a future. Runs any work that the thread has deferred in a
     * {@code FlushBatcher}, because the future may depend on that work. Also tells {@code World.Threads} that the
     * thread is about to wait.
     */
    void beforeWait(CompletableFuture<?> future) {
        FlushBatcher.flushNow();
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
        try {
            if ((previous == null || stranded) && !FlushBatcher.defer(startDrain)) {
                startDrain();
            }
        } catch (OutOfMemoryError notDeferred) {
            startDrain();
        }
    }

    /** Tries again to run the pending callbacks, if the last attempt has failed for lack of memory or threads. */
    public void retryIfStranded() {
        if (stranded) {
            startDrain();
        }
    }

    private void startDrain() {
        stranded = false;
        if (!start(drain)) {
            stranded = true;
        }
    }

    /**
     * Runs a completed promise's callbacks on another thread, or on this thread if no other can be started. This method
     * may be called even if the promise was already queued with {@code add}.
     */
    void settle(RequestPromise<?> promise) {
        executeInternally(() -> deliver(promise));
    }

    /** Runs the callback of an async method such as {@code thenApplyAsync}, if the application passed no executor. */
    @Override
    public void execute(Runnable stage) {
        if (!start(() -> runCallback(stage))) {
            throw new RejectedExecutionException("no thread can be started for a callback");
        }
    }

    /** Runs a task on an internal thread instead of the application's executor, or on this thread if none can start. */
    public void executeInternally(Runnable task) {
        if (!start(task)) {
            task.run();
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
        // Empty the stack first, before any allocation can throw an OutOfMemoryError. A new drain task starts only when
        // a promise is added to an empty stack. If this task died and left the stack non-empty, no later callback would
        // ever run.
        RequestPromise<?> top = newest.getAndSet(null);
        boolean delivered = false;
        try {
            List<RequestPromise<?>> batch = new ArrayList<>();
            for (RequestPromise<?> promise = top; promise != null; promise = promise.previous) {
                batch.add(promise);
            }
            Collections.reverse(batch);
            FlushBatcher.run(
                    batch.size() < LARGE_BATCH ? 1 : batch.size(), () -> deliverBatch(batch, new AtomicInteger()));
            delivered = true;
        } finally {
            while (top != null) {
                RequestPromise<?> promise = top;
                top = promise.previous;
                promise.previous = null;
                if (!delivered) {
                    // Memory has run out. Delivering a promise needs none, and may be repeated.
                    deliver(promise);
                }
            }
        }
    }

    private void deliverBatch(List<RequestPromise<?>> batch, AtomicInteger next) {
        FlushBatcher.Flush share = () -> {
            if (next.get() < batch.size()) {
                start(() -> deliverBatch(batch, next));
            }
        };
        if (next.get() < batch.size() - 1 && !FlushBatcher.defer(share)) {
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
            ApplicationCodeInvoker.run(application::execute, callback);
        } catch (ApplicationCodeInvoker.FailedException rejected) {
            callback.run();
        }
    }
}
