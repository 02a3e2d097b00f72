package dev.coracle.internal.future;

import dev.coracle.World;
import dev.coracle.internal.application.ApplicationCode;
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
 * Runs the callbacks of promises whose outcome a node thread has published. One task on the world's executor drains all
 * pending promises. Node threads never call the application's executor, so it may block, reject, or run a callback
 * inline.
 *
 * <p>A callback may wait for another promise of the same batch. So a further thread takes over the rest: at once, or
 * within a {@link Burst} when the batch has taken more than a moment.
 */
public final class CallbackDispatcher implements Executor {
    /** A smaller batch saves fewer wake-ups as a {@link Burst} than the timer of that costs. */
    private static final int LARGE_BATCH = 32;

    private static final ThreadLocal<Boolean> WITHOUT_WAITS = ThreadLocal.withInitial(() -> false);

    private final World.Threads threads;
    private final Executor worldExecutor;
    private final @Nullable Executor application;
    private final Runnable drain = this::drain;
    private final Burst.Flush startDrain = this::startDrain;

    /** The top of the linked stack of pending promises; null once a task has drained it. */
    private final AtomicReference<@Nullable Promise<?>> newest = new AtomicReference<>();

    /** Whether promises may be pending without a task because no thread could start. The next {@link #add} retries. */
    private volatile boolean stranded;

    private volatile BooleanSupplier insideApply = () -> false;

    /** @param application runs the callbacks; null for the world's executor */
    public CallbackDispatcher(World.Threads threads, @Nullable Executor application) {
        this.threads = threads;
        this.worldExecutor = threads.dependents();
        this.application = application;
    }

    /** A promise for which the member's own {@code apply} must not wait, because its request may need the applier. */
    public <T extends @Nullable Object> Promise<T> newPromise() {
        return new Promise<>(this, true);
    }

    /** A promise that may be awaited anywhere, for a request that never needs the applier. */
    public <T extends @Nullable Object> Promise<T> newUnguardedPromise() {
        return new Promise<>(this, false);
    }

    /** Sets how to recognize a thread that is inside the member's {@code apply}. */
    public void forbidWaitsWhen(BooleanSupplier isInsideApply) {
        insideApply = isInsideApply;
    }

    /** Runs code that must not wait for a request of any member or client of this process, since that may lead back to its own group. */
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

    /** Fails a wait for something that needs the applier, if the applier is the one that waits. */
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

    /** Announces that a thread of the application is about to wait. */
    void beforeWait(CompletableFuture<?> future) {
        Burst.flushNow();
        threads.beforeWait(future);
    }

    /** Queues a promise to be settled on another thread. Called at most once per promise. */
    void add(Promise<?> promise) {
        Promise<?> previous;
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

    /** Schedules settling a promise that may already be queued. */
    void settle(Promise<?> promise) {
        if (!start(() -> deliver(promise))) {
            deliver(promise);
        }
    }

    /** Runs an asynchronous stage that names no executor. */
    @Override
    public void execute(Runnable stage) {
        if (!start(() -> runCallback(stage))) {
            throw new RejectedExecutionException("no thread can be started for a callback");
        }
    }

    /** Hands a task to another thread; false if there is none. */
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
        // Before anything that may run out of memory: while the stack is not empty, nobody starts another task.
        Promise<?> promise = newest.getAndSet(null);
        List<Promise<?>> batch = new ArrayList<>();
        while (promise != null) {
            batch.add(promise);
            Promise<?> previous = promise.previous;
            promise.previous = null;
            promise = previous;
        }
        Collections.reverse(batch);
        Burst.run(batch.size() < LARGE_BATCH ? 1 : batch.size(), () -> deliverBatch(batch, new AtomicInteger()));
    }

    private void deliverBatch(List<Promise<?>> batch, AtomicInteger next) {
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

    private void deliver(Promise<?> promise) {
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
            ApplicationCode.run(application::execute, callback);
        } catch (ApplicationCode.FailedException rejected) {
            callback.run();
        }
    }
}
