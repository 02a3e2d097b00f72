package dev.coracle.internal.foundation.future;

import dev.coracle.node.transport.FlushBatcher;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A future whose outcome becomes visible before its callbacks run. Completing a {@link CompletableFuture} runs its
 * callbacks, which must not happen on a node thread or on a thread that only waits or polls. Completion therefore has
 * two steps. The node thread <em>publishes</em> the outcome, which waiting and polling methods see immediately. Later,
 * {@link CallbackDispatcher} <em>settles</em> the future, which runs the callbacks. A future without callbacks is
 * settled by the first thread that observes its outcome.
 *
 * <p>A thread that starts or stops waiting first records that, and then checks for an outcome. The node thread first
 * publishes the outcome, and then checks for waiters. At least one of the two threads therefore sees the other's write.
 */
public class RequestPromise<T extends @Nullable Object> extends CallbackDispatchingFuture<T> {
    private static final VarHandle OUTCOME;
    private static final VarHandle WAITER;
    private static final VarHandle OTHERS;

    private static final Object NULL = new Object();
    private static final long FOREVER = Long.MAX_VALUE;

    static {
        try {
            MethodHandles.Lookup lookup = MethodHandles.lookup();
            OUTCOME = lookup.findVarHandle(RequestPromise.class, "outcome", Object.class);
            WAITER = lookup.findVarHandle(RequestPromise.class, "waiter", Thread.class);
            OTHERS = lookup.findVarHandle(RequestPromise.class, "others", CountDownLatch.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private record Failed(Throwable cause) {}

    /**
     * The outcome: the value, {@link #NULL} for a null value, or a {@link Failed}. The field is null until the outcome
     * is published, and is set only once.
     */
    private volatile @Nullable Object outcome;

    /**
     * The first thread that waits for this promise, or null. Further threads wait on a latch, so the common case of a
     * single waiter allocates no latch. The first waiter is responsible for making the callbacks run when it stops
     * waiting.
     */
    private volatile @Nullable Thread waiter;

    /** The latch for all waiting threads other than the first. It is created only when needed. */
    private volatile @Nullable CountDownLatch others;

    /** The next older promise in {@link CallbackDispatcher}'s stack of pending promises. */
    @Nullable
    RequestPromise<?> previous;

    private volatile boolean inline;

    protected RequestPromise(CallbackDispatcher dispatcher, boolean needsApplier) {
        super(dispatcher, needsApplier ? NEEDS_APPLIER : null);
    }

    // ---- completing

    /** Completes this promise with a value. By default, callbacks run later, on another thread. */
    public final void answer(T value) {
        if (!inline) {
            publishAndDispatch(value);
        } else if (publish(value)) {
            settle();
        }
    }

    /**
     * Makes a later {@link #answer} run the callbacks itself, which may be on a network thread or the applier. Use this
     * only if the application never sees this promise, and all callbacks are Coracle's own short steps.
     */
    public final void answerInline() {
        inline = true;
    }

    /** Completes this promise with a failure. Callbacks run later, on another thread. */
    public final void fail(Throwable failure) {
        publishAndDispatch(new Failed(failure));
    }

    private void publishAndDispatch(@Nullable Object value) {
        // If a thread is still waiting, it will dispatch the callbacks when it wakes up. Otherwise dispatch them here.
        // A repeated call wakes the threads again, because the first call may have run out of memory.
        boolean first = set(value);
        if (!wake() && first) {
            dispatcher.add(this);
        }
    }

    /**
     * Sets this promise's outcome and wakes the waiting threads, but does not run the callbacks. The caller must call
     * {@link #settle} afterwards to run them. Returns false if the outcome was already set.
     */
    public final boolean publish(@Nullable Object value) {
        boolean first = set(value);
        wake();
        return first;
    }

    private boolean set(@Nullable Object value) {
        return OUTCOME.compareAndSet(this, (Object) null, value == null ? NULL : value);
    }

    /**
     * Wakes all threads that wait for this promise. Returns true if the first of them, {@link #waiter}, is still
     * registered.
     */
    private boolean wake() {
        CountDownLatch latch = others;
        if (latch != null) {
            latch.countDown();
        }
        Thread first = waiter;
        if (first != null && !FlushBatcher.defer(() -> LockSupport.unpark(first))) {
            LockSupport.unpark(first);
        }
        return first != null;
    }

    /** Completes the future with its published outcome, and runs its callbacks. */
    public final void settle() {
        if (outcome instanceof Failed failed) {
            super.completeExceptionally(failed.cause);
        } else {
            super.complete(value());
        }
    }

    /** Runs this future's callbacks on another thread. */
    void settleAsync() {
        dispatcher.settle(this);
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // The cast is safe, because the result is null only if T is nullable.
    private T value() {
        return NULL.equals(outcome) ? null : (T) outcome;
    }

    @Override
    public boolean complete(T value) {
        return completeNow(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return completeNow(new Failed(Objects.requireNonNull(failure)));
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return completeExceptionally(new CancellationException()) || isCancelled();
    }

    private boolean completeNow(@Nullable Object value) {
        boolean first = !super.isDone() && publish(value);
        if (first) {
            settle();
        }
        return first;
    }

    // ---- dependent stages

    /**
     * Creates a dependent stage. {@code CompletableFuture} calls this method whenever a callback is added. If this
     * promise already has an outcome, the future is completed first, so that the callback runs immediately.
     */
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        if (outcome != null && !super.isDone()) {
            settle();
        }
        return super.newIncompleteFuture();
    }

    // ---- polling

    /**
     * Returns whether this promise has an outcome and has callbacks that have not run yet. If the promise has an
     * outcome but no callbacks, this method completes the underlying {@code CompletableFuture} and returns false.
     */
    private boolean hasPendingCallbacks() {
        if (outcome == null || super.isDone()) {
            return false;
        }
        if (getNumberOfDependents() > 0) {
            return true;
        }
        settle();
        return false;
    }

    /**
     * Returns an ordinary completed future with the published outcome, so that failures are wrapped in the exceptions
     * that callers expect.
     */
    private CompletableFuture<T> published() {
        return outcome instanceof Failed failed ? failedFuture(failed.cause) : completedFuture(value());
    }

    @Override
    public boolean isDone() {
        return hasPendingCallbacks() || super.isDone();
    }

    @Override
    public boolean isCompletedExceptionally() {
        return hasPendingCallbacks() ? outcome instanceof Failed : super.isCompletedExceptionally();
    }

    @Override
    public boolean isCancelled() {
        return hasPendingCallbacks() ? published().isCancelled() : super.isCancelled();
    }

    @Override
    public T getNow(T valueIfAbsent) {
        return hasPendingCallbacks() ? published().join() : super.getNow(valueIfAbsent);
    }

    /**
     * Returns the result without waiting. Overrides the method that was added in Java 19. The related {@code state()}
     * cannot be overridden, because Java 17 lacks its return type.
     */
    public T resultNow() {
        if (!isDone() || isCompletedExceptionally()) {
            throw new IllegalStateException("the future has no result");
        }
        return join();
    }

    /** Returns the exception without waiting. Overrides the method that was added in Java 19. */
    public Throwable exceptionNow() {
        if (isCompletedExceptionally() && !isCancelled()) {
            try {
                join();
            } catch (CompletionException e) {
                return Objects.requireNonNullElse(e.getCause(), e);
            }
        }
        throw new IllegalStateException("the future has not failed");
    }

    // ---- waiting

    @Override
    public T join() {
        boolean interrupted = false;
        while (!isDone()) {
            try {
                await(FOREVER);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return hasPendingCallbacks() ? published().join() : super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        await(FOREVER);
        return hasPendingCallbacks() ? published().get() : super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        await(Math.max(0, unit.toNanos(timeout)));
        if (!isDone()) {
            throw new TimeoutException();
        }
        return get();
    }

    private void await(long nanos) throws InterruptedException {
        if (isDone()) {
            return;
        }
        if (need != null) {
            dispatcher.refuseInsideApply();
        }
        dispatcher.beforeWait(this);
        if (isDone()) {
            return;
        }
        Thread self = Thread.currentThread();
        if (self instanceof ForkJoinWorkerThread || !WAITER.compareAndSet(this, (Thread) null, self)) {
            awaitLatch(nanos);
            return;
        }
        try {
            park(nanos);
        } finally {
            waiter = null;
            if (hasPendingCallbacks()) {
                settleAsync();
            }
        }
    }

    private void park(long nanos) throws InterruptedException {
        long startNanos = nanos == FOREVER ? 0 : System.nanoTime();
        long remainingNanos = nanos;
        while (outcome == null && remainingNanos > 0) {
            if (nanos == FOREVER) {
                LockSupport.park(this);
            } else {
                LockSupport.parkNanos(this, remainingNanos);
                remainingNanos = nanos - (System.nanoTime() - startNanos);
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }

    /** Waits on a latch as a managed blocker, so that a fork-join pool can compensate for the blocked thread. */
    private void awaitLatch(long nanos) throws InterruptedException {
        OTHERS.compareAndSet(this, (CountDownLatch) null, new CountDownLatch(1));
        CountDownLatch latch = Objects.requireNonNull(others);
        ForkJoinPool.managedBlock(new ForkJoinPool.ManagedBlocker() {
            @Override
            public boolean isReleasable() {
                return outcome != null;
            }

            @Override
            public boolean block() throws InterruptedException {
                var unused = latch.await(nanos, TimeUnit.NANOSECONDS);
                return true;
            }
        });
    }
}
