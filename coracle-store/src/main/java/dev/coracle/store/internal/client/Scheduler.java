package dev.coracle.store.internal.client;

import dev.coracle.RaftException;
import dev.coracle.World;
import java.time.Duration;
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
 * Runs a store's steps. Its clock, timer and threads all come from a {@link World}, so that the store can be simulated whole.
 * Steps are short, run none of the application's code, and wait behind none. Thread-safe.
 *
 * <p>A chain in which each step arranges the next through this class cannot end in silence, not even with a full heap. A step is
 * registered before the one before it returns, and stays so until it, or else its handler of errors, has returned normally. A
 * periodic sweep, which needs no memory to run again, calls these handlers as often as it takes. It also runs the steps whose
 * future has lost its callbacks, as happens when it completes without memory.
 */
public final class Scheduler implements AutoCloseable {
    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** How many sweeps a request may outlast its timeout. Sweeps are counted, not time, since the process may have paused. */
    private static final int MAX_OVERDUE_SWEEPS = 8;

    private static final String OVERDUE =
            "the request has not ended within its timeout; has this process run out of memory?";

    private final World world;
    private final World.Worker timer;
    private final Executor steps;

    /** Guarded by this, like {@link #closed}. */
    private final IntrusiveList<Step> unfinished = new IntrusiveList<>();

    private boolean closed;

    public Scheduler(World world) {
        this.world = world;
        steps = world.threads().reserved().dependents();
        timer = world.threads().forPurpose(World.Purpose.TIMERS).worker("coracle-store-timer");
        timer.repeat(this::sweep, SWEEP_NANOS);
    }

    public long nanoTime() {
        return world.clock().nanoTime();
    }

    /** The threads that may run the application's code. No step may depend on them. */
    public Executor callbacks() {
        return world.threads().dependents();
    }

    /**
     * Runs a step on the timer's thread. After the close, it runs at once on another thread instead, and must not schedule
     * itself again.
     *
     * @param onError is called if the step throws, and again until it returns normally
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

    /** The same for a step that does no harm twice. If it throws, it is run again. */
    public void schedule(Runnable step, long delayNanos) {
        schedule(step, delayNanos, thrown -> step.run());
    }

    /**
     * Runs a step when a future is done, as {@code whenComplete} does. The future must end, or the step stays in memory.
     *
     * @param onError is called if the step throws, and again until it returns normally
     */
    public <T> void whenDone(
            CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> step, Consumer<Throwable> onError) {
        Dependent<T> dependent = new Dependent<>(future, step, onError, null);
        register(dependent, dependent::attach);
    }

    /** The same for a step that does no harm twice. If it throws, it is run again. */
    public void whenDone(CompletableFuture<?> future, Runnable step) {
        whenDone(future, (value, failure) -> step.run(), thrown -> step.run());
    }

    /** The same for a request of the framework. If an error there has kept it from ending in time, its outcome is unknown. */
    <T> void whenAnswered(
            CompletableFuture<T> request,
            Duration timeout,
            BiConsumer<T, @Nullable Throwable> step,
            Consumer<Throwable> onError) {
        Dependent<T> dependent = new Dependent<>(request, step, onError, nanoTime() + timeout.toNanos());
        register(dependent, dependent::attach);
    }

    /** Whether a request was failed by {@link #whenAnswered}, so that the framework may still count it as pending. */
    static boolean isOverdue(Throwable failure) {
        return OVERDUE.equals(Failures.cause(failure).getMessage());
    }

    /** Like {@code thenApply}, as a step. */
    public <T, R> CompletableFuture<R> map(CompletableFuture<T> future, Function<T, R> function) {
        CompletableFuture<R> mapped = new CompletableFuture<>();
        whenDone(
                future,
                (value, failure) -> {
                    if (failure == null) {
                        mapped.complete(function.apply(value));
                    } else {
                        mapped.completeExceptionally(new CompletionException(Failures.cause(failure)));
                    }
                },
                failing(mapped));
        return mapped;
    }

    /** A handler of errors that ends a chain by failing its outcome, as unknown. */
    public static Consumer<Throwable> failing(CompletableFuture<?> outcome) {
        return thrown -> outcome.completeExceptionally(RaftException.of(thrown));
    }

    /** A copy of a future that must end, to which the application may add callbacks that block. */
    public <T> CompletableFuture<T> forApplication(CompletableFuture<T> future) {
        ApplicationFuture<T> copy = new ApplicationFuture<>(callbacks());
        whenDone(future, () -> copy.publish(future));
        return copy;
    }

    /**
     * The same for a value that somebody must release.
     *
     * @param onUndelivered runs if the copy ends without the value: the future has failed, or the application has cancelled or
     *     completed the copy first. It must do no harm twice.
     */
    public <T> CompletableFuture<T> forApplication(CompletableFuture<T> future, Runnable onUndelivered) {
        ApplicationFuture<T> copy = new ApplicationFuture<>(callbacks());
        whenDone(future, () -> copy.publish(future));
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
            // The caller learns that there is no next step.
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
            // The worker logs this, and a simulation fails.
            throw new IllegalStateException("a step of the store has failed", found);
        }
    }

    public synchronized boolean isClosed() {
        return closed;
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

    /** A step that runs at most once. Its own methods allocate nothing. */
    private abstract class Step extends IntrusiveList.Link<Step> {
        final @Nullable TracedCall call = TracedCall.current();
        private final Consumer<Throwable> onError;
        private boolean begun;

        /** What the step has thrown. */
        volatile @Nullable Throwable thrown;

        Step(Consumer<Throwable> onError) {
            this.onError = onError;
        }

        /** Called by each sweep, unless the step has thrown. */
        void check(long nowNanos) {}

        synchronized boolean maybeBegin() {
            boolean first = !begun;
            begun = true;
            return first;
        }

        void fail(Throwable error) {
            thrown = error;
            if (isClosed()) {
                recover(error);
            }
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
        private final Runnable action;

        Delayed(Runnable action, Consumer<Throwable> onError) {
            super(onError);
            this.action = action;
        }

        @Override
        public void run() {
            try {
                if (maybeBegin()) {
                    TracedCall former = TracedCall.swap(call);
                    try {
                        action.run();
                    } finally {
                        TracedCall.swap(former);
                    }
                    forget(this);
                }
            } catch (Throwable error) {
                fail(error);
            }
        }
    }

    private final class Dependent<T> extends Step {
        private final CompletableFuture<T> future;
        private final BiConsumer<T, @Nullable Throwable> action;
        private final @Nullable Long deadlineNanos;

        /** Confined to the timer. */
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
            var unused = future.handle(this::run);
        }

        private boolean run(T value, @Nullable Throwable failure) {
            try {
                if (maybeBegin()) {
                    TracedCall former = TracedCall.swap(call);
                    try {
                        action.accept(value, failure);
                    } finally {
                        TracedCall.swap(former);
                    }
                    forget(this);
                }
            } catch (Throwable error) {
                fail(error);
            }
            return true;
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
