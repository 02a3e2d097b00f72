package dev.coracle.store.internal.client;

import dev.coracle.Heap;
import dev.coracle.RaftException;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.transport.FlushBatcher;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the store's asynchronous steps, which are short callbacks that neither run nor wait for application code. The
 * clock, timer and threads come from a {@link World}, so that the whole store can be simulated. Thread-safe.
 *
 * <p>A chain in which each step schedules the next through this class cannot be lost silently, even when the heap is
 * full. A step is registered before its predecessor returns, and stays registered until the step or its error handler
 * has returned normally. A periodic sweep, which needs no memory to reschedule itself, calls the error handlers until
 * they succeed. The sweep also runs steps whose future has lost its callbacks, which happens if the future completes
 * while memory is exhausted.
 */
public final class StoreCallbackScheduler implements AutoCloseable {
    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * How long a request may stay pending after its timeout before this scheduler fails it, counted in periodic checks
     * (sweeps). Counting sweeps instead of time keeps a pause of the process from failing requests.
     */
    private static final int MAX_OVERDUE_SWEEPS = 8;

    private static final String OVERDUE =
            "the request has not completed within its timeout; has this process run out of memory?";

    private final World world;
    private final World.Worker timer;
    private final Executor steps;
    private final CallbackDispatcher results;

    /**
     * The callbacks (steps) that have been scheduled but have not finished. Guarded by {@code this}, like
     * {@link #closed}.
     */
    private final IntrusiveList<Step> unfinished = new IntrusiveList<>();

    private boolean closed;

    public StoreCallbackScheduler(World world) {
        this.world = world;
        steps = world.threads().reserved().dependents();
        results = new CallbackDispatcher(world.threads(), null);
        timer = world.threads().forPurpose(World.Purpose.TIMERS).worker("coracle-store-timer");
        timer.repeat(this::sweep, SWEEP_NANOS);
    }

    Heap heap() {
        return world.threads().heap();
    }

    public long nanoTime() {
        return world.clock().nanoTime();
    }

    /**
     * Returns the executor for application code. The store's own callbacks must never wait for this executor, because
     * application code may block it.
     */
    public Executor callbacks() {
        return world.threads().dependents();
    }

    /** Returns a future for the application. The callbacks of futures that complete together run as one batch. */
    public <T> StoreResultFuture<T> newResult() {
        return new StoreResultFuture<>(results);
    }

    /**
     * Runs a step on the timer thread after a delay. Once this scheduler is closed, the step runs immediately on
     * another thread instead, and must not reschedule itself.
     *
     * @param onError called if the step throws, and again until it returns normally
     */
    public void schedule(Runnable step, long delayNanos, Consumer<Throwable> onError) {
        Delayed delayed = new Delayed(step, onError);
        register(delayed, () -> {
            if (isClosed()) {
                steps.execute(delayed);
            } else {
                timer.schedule(delayed, delayNanos);
            }
        });
    }

    /** Runs an idempotent step on the timer thread after a delay. If the step throws, it is run again. */
    public void schedule(Runnable step, long delayNanos) {
        schedule(step, delayNanos, thrown -> step.run());
    }

    /**
     * Runs a step when a future completes, as {@code whenComplete} does. The step stays in memory until then, so the
     * future must complete eventually.
     *
     * @param onError called if the step throws, and again until it returns normally
     */
    public <T> void whenDone(
            CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> step, Consumer<Throwable> onError) {
        Dependent<T> dependent = new Dependent<>(future, step, onError, null);
        register(dependent, dependent::attach);
    }

    /** Runs an idempotent step when a future completes. If the step throws, it is run again. */
    public void whenDone(CompletableFuture<?> future, Runnable step) {
        whenDone(future, (value, failure) -> step.run(), thrown -> step.run());
    }

    /**
     * Runs a callback when a request to the Raft member or client completes. An internal error in the member or client
     * can leave the request pending well after its deadline. This method then fails it with an unknown outcome.
     */
    <T> void whenAnswered(
            CompletableFuture<T> request,
            long deadlineNanos,
            BiConsumer<T, @Nullable Throwable> step,
            Consumer<Throwable> onError) {
        Dependent<T> dependent = new Dependent<>(request, step, onError, deadlineNanos);
        register(dependent, dependent::attach);
    }

    /**
     * Returns whether {@link #whenAnswered} caused this failure because a request outlived its timeout. The Raft member
     * or client may still regard that request as pending.
     */
    static boolean isOverdue(Throwable failure) {
        return OVERDUE.equals(StoreExceptionFactory.cause(failure).getMessage());
    }

    /**
     * Transforms the result of a future as {@code thenApply} does. The function runs through this scheduler, so that it
     * is not lost if memory runs out.
     */
    public <T, R> CompletableFuture<R> map(CompletableFuture<T> future, Function<T, R> function) {
        CompletableFuture<R> mapped = new CompletableFuture<>();
        whenDone(
                future,
                (value, failure) -> {
                    if (failure == null) {
                        mapped.complete(function.apply(value));
                    } else {
                        mapped.completeExceptionally(new CompletionException(StoreExceptionFactory.cause(failure)));
                    }
                },
                failing(mapped));
        return mapped;
    }

    /** Returns an error handler that fails the given future with an unknown outcome. */
    public static Consumer<Throwable> failing(CompletableFuture<?> outcome) {
        return thrown -> outcome.completeExceptionally(RaftException.of(thrown));
    }

    /**
     * Returns a copy of the given future to hand to the application. Callbacks on the copy may block. The given future
     * must complete eventually.
     */
    public <T> StoreResultFuture<T> forApplication(CompletableFuture<T> future) {
        StoreResultFuture<T> copy = newResult();
        whenDone(future, () -> copy.adopt(future));
        return copy;
    }

    /**
     * Returns a copy of {@code future} to hand to the application. Use this method if the future's value is a resource
     * that must be released when the application does not receive it.
     *
     * @param onUndelivered runs if the copy completes without the value. That happens if {@code future} fails, or if
     *     the application cancels or completes the copy first. Must be idempotent
     */
    public <T> CompletableFuture<T> forApplication(CompletableFuture<T> future, Runnable onUndelivered) {
        StoreResultFuture<T> copy = forApplication(future);
        whenDone(copy.outcome, () -> {
            if (!haveSameValue(copy.outcome, future)) {
                onUndelivered.run();
            }
        });
        return copy;
    }

    private static boolean haveSameValue(CompletableFuture<?> done, CompletableFuture<?> other) {
        return other.isDone()
                && !other.isCompletedExceptionally()
                && !done.isCompletedExceptionally()
                && other.join().equals(done.join());
    }

    private void register(Step step, Runnable arrange) {
        try {
            synchronized (this) {
                unfinished.add(step);
            }
            arrange.run();
        } catch (RuntimeException | Error thrown) {
            // Scheduling failed. If the step has not started, prevent it from starting, unregister it and rethrow. If
            // it has started anyway, the error can be ignored.
            if (step.maybeBegin()) {
                forget(step);
                throw thrown;
            }
        }
    }

    private synchronized void forget(Step step) {
        unfinished.remove(step);
    }

    private synchronized List<Step> unfinished() {
        return unfinished.toList();
    }

    private void sweep() {
        results.retryIfStranded();
        long nowNanos = nanoTime();
        Throwable found = null;
        for (Step step : unfinished()) {
            Throwable thrown = step.thrown;
            if (thrown == null) {
                step.check(nowNanos);
            } else {
                found = thrown;
                step.recover(thrown);
            }
        }
        if (found != null) {
            // The failure has been handled above. Throw anyway, so that the worker thread logs it and a simulation test
            // fails.
            throw new IllegalStateException("a step of the store has failed", found);
        }
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    /** Waits until a future is done. */
    public void await(CompletableFuture<?> future) throws InterruptedException {
        // In a batch of callbacks, the awaited request may not have been sent yet.
        FlushBatcher.flushNow();
        world.threads().await(future);
    }

    /**
     * Waits uninterruptibly for a future that is certain to complete, and then restores the interrupt flag. Rethrows
     * the future's failure.
     */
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
            throw StoreExceptionFactory.onThisThread(e);
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        timer.close();
        for (Step step : unfinished()) {
            Throwable thrown = step.thrown;
            if (thrown != null) {
                step.recover(thrown);
            } else if (step instanceof Delayed delayed) {
                steps.execute(delayed);
            }
        }
    }

    /**
     * A callback that the scheduler tracks until it has finished, and that runs at most once. The methods of this class
     * allocate no memory, so that they work when the heap is full.
     */
    private abstract class Step extends IntrusiveList.Link<Step> {
        final @Nullable StoreCallTrace call = StoreCallTrace.current();
        private final Consumer<Throwable> onError;
        private boolean begun;

        /** The exception that the step or its error handler threw, or null. */
        volatile @Nullable Throwable thrown;

        Step(Consumer<Throwable> onError) {
            this.onError = onError;
        }

        /**
         * Lets this step check whether it is overdue. The scheduler calls this method periodically, unless the step has
         * thrown an exception.
         */
        void check(long nowNanos) {}

        /** Runs this step's action with its trace, unless it has begun already. Never throws. */
        <T> boolean perform(BiConsumer<T, @Nullable Throwable> action, T value, @Nullable Throwable failure) {
            try {
                if (maybeBegin()) {
                    StoreCallTrace former = StoreCallTrace.swap(call);
                    try {
                        action.accept(value, failure);
                    } finally {
                        StoreCallTrace.swap(former);
                    }
                    forget(this);
                }
            } catch (Throwable error) {
                thrown = error;
                if (isClosed()) {
                    recover(error);
                }
            }
            return true;
        }

        synchronized boolean maybeBegin() {
            boolean first = !begun;
            begun = true;
            return first;
        }

        void recover(Throwable error) {
            try {
                onError.accept(error);
                forget(this);
            } catch (Throwable again) {
                thrown = again;
            }
        }
    }

    private final class Delayed extends Step implements Runnable {
        private final BiConsumer<Boolean, @Nullable Throwable> action;

        Delayed(Runnable action, Consumer<Throwable> onError) {
            super(onError);
            this.action = (value, failure) -> action.run();
        }

        @Override
        public void run() {
            perform(action, true, null);
        }
    }

    private final class Dependent<T> extends Step {
        private final CompletableFuture<T> future;
        private final BiConsumer<T, @Nullable Throwable> action;
        private final @Nullable Long deadlineNanos;

        /**
         * How many of the scheduler's periodic checks have found the future pending after its deadline. Used only on
         * the timer thread.
         */
        private int overdueSweeps;

        Dependent(
                CompletableFuture<T> future,
                BiConsumer<T, @Nullable Throwable> action,
                Consumer<Throwable> onError,
                @Nullable Long deadlineNanos) {
            super(onError);
            this.future = future;
            this.action = action;
            this.deadlineNanos = deadlineNanos;
        }

        void attach() {
            var unused = future.handle((value, failure) -> perform(action, value, failure));
        }

        @Override
        void check(long nowNanos) {
            if (future.isDone()) {
                attach();
            } else if (deadlineNanos != null && nowNanos - deadlineNanos > 0 && ++overdueSweeps > MAX_OVERDUE_SWEEPS) {
                future.completeExceptionally(new RaftException(
                        RaftException.Kind.TIMED_OUT, RaftException.Certainty.UNKNOWN, null, OVERDUE, null));
            }
        }
    }
}
