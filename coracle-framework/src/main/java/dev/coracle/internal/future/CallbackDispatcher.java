package dev.coracle.internal.future;

import dev.coracle.World;
import dev.coracle.internal.application.ApplicationCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the callbacks of promises that the threads of a node have answered: one task on the world's executor takes all that are
 * there. Only that task calls the application's executor, which may therefore block, refuse, or run a callback directly.
 *
 * <p>What depends on a promise may wait for another promise of the same batch. So each thread that works on a batch asks for
 * a second one before, which continues with the rest if the first one is held up, and finds nothing to do otherwise.
 */
public final class CallbackDispatcher implements Executor {
    private final World.Threads threads;
    private final Executor own;
    private final @Nullable Executor application;
    private final Runnable take = this::take;

    /** The promise that was answered last, and by way of it those before; null when a task has taken them. */
    private final AtomicReference<@Nullable Promise<?>> newest = new AtomicReference<>();

    /** Whether promises may be waiting without a task, since no thread could be started. The next answer tries again. */
    private volatile boolean stranded;

    /** @param application runs the callbacks; null for the world's executor */
    public CallbackDispatcher(World.Threads threads, @Nullable Executor application) {
        this.threads = threads;
        this.own = threads.dependents();
        this.application = application;
    }

    public <T extends @Nullable Object> Promise<T> newPromise() {
        return new Promise<>(this);
    }

    /** Announces that a thread of the application is about to wait. */
    void beforeWait(CompletableFuture<?> future) {
        threads.beforeWait(future);
    }

    /** Has a promise completed soon. Does not run what depends on it. Called once a promise. */
    void add(Promise<?> promise) {
        Promise<?> before;
        do {
            before = newest.get();
            promise.before = before;
        } while (!newest.compareAndSet(before, promise));
        if (before == null || stranded) {
            stranded = false;
            if (!start(take)) {
                stranded = true;
            }
        }
    }

    /** Has a promise completed that may have been added already. */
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
            own.execute(task);
        } catch (RuntimeException | OutOfMemoryError refused) {
            try {
                threads.runToEnd("coracle-callback", task);
            } catch (OutOfMemoryError noThread) {
                return false;
            }
        }
        return true;
    }

    private void take() {
        List<Promise<?>> batch = new ArrayList<>();
        Promise<?> promise = newest.getAndSet(null);
        while (promise != null) {
            batch.add(promise);
            Promise<?> before = promise.before;
            promise.before = null;
            promise = before;
        }
        Collections.reverse(batch);
        work(batch, new AtomicInteger());
    }

    private void work(List<Promise<?>> batch, AtomicInteger next) {
        if (next.get() < batch.size() - 1) {
            start(() -> work(batch, next));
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
        } catch (ApplicationCode.FailedException refused) {
            callback.run();
        }
    }
}
