package dev.coracle.internal.future;

import dev.coracle.node.transport.Burst;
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
 * A future whose outcome is visible before its callbacks run. Completing a {@link CompletableFuture} runs its
 * callbacks, which must not happen on a node thread or on a thread that only waits or polls. So there are two steps:
 * the node thread <em>publishes</em> the outcome, which waiting and polling methods see at once, and
 * {@link CallbackDispatcher} later <em>settles</em> the future. A future without callbacks is settled by the first
 * thread that observes it.
 *
 * <p>A thread that starts or stops waiting records that and then checks for an outcome; the node thread publishes the
 * outcome and then checks for waiters. At least one of them sees the other.
 */
public class Promise<T extends @Nullable Object> extends DispatchedFuture<T> {
    private static final VarHandle OUTCOME;
    private static final VarHandle WAITER;
    private static final VarHandle OTHERS;

    private static final Object NULL = new Object();
    private static final long FOREVER = Long.MAX_VALUE;

    static {
        try {
            MethodHandles.Lookup lookup = MethodHandles.lookup();
            OUTCOME = lookup.findVarHandle(Promise.class, "outcome", Object.class);
            WAITER = lookup.findVarHandle(Promise.class, "waiter", Thread.class);
            OTHERS = lookup.findVarHandle(Promise.class, "others", CountDownLatch.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private record Failed(Throwable cause) {}

    /** The value, {@link #NULL} or a {@link Failed}; null until it is published. Set once. */
    private volatile @Nullable Object outcome;

    /** The first waiting thread, stored without allocation. When it stops waiting, it ensures the future is settled. */
    private volatile @Nullable Thread waiter;

    /** Releases all other waiting threads. Created by the first of them. */
    private volatile @Nullable CountDownLatch others;

    /** The link in {@link CallbackDispatcher}'s stack of pending promises. */
    @Nullable
    Promise<?> previous;

    Promise(CallbackDispatcher dispatcher, boolean needsApplier) {
        super(dispatcher, needsApplier ? NEEDS_APPLIER : null);
    }

    // ---- completing

    /** Publishes a value. Runs no callback. */
    public final void answer(T value) {
        publishAndDispatch(value);
    }

    /** Publishes a failure. Runs no callback. */
    public final void fail(Throwable failure) {
        publishAndDispatch(new Failed(failure));
    }

    private void publishAndDispatch(@Nullable Object value) {
        // A waiter that is still registered will see the outcome; one that has left may have missed it.
        if (set(value) && !wake()) {
            dispatcher.add(this);
        }
    }

    /** Publishes an outcome unless there is one. The caller must settle the future afterwards. */
    public final boolean publish(@Nullable Object value) {
        boolean first = set(value);
        wake();
        return first;
    }

    private boolean set(@Nullable Object value) {
        return OUTCOME.compareAndSet(this, (Object) null, value == null ? NULL : value);
    }

    /** Wakes all waiting threads, and returns whether the {@link #waiter} was among them. */
    private boolean wake() {
        CountDownLatch latch = others;
        if (latch != null) {
            latch.countDown();
        }
        Thread first = waiter;
        if (first != null && !Burst.defer(() -> LockSupport.unpark(first))) {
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

    /** Settles the future on another thread. */
    void settleAsync() {
        dispatcher.settle(this);
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // The value is null only where the type allows it.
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

    // ---- deriving

    /** Called before a callback is added. As with any future that is done, the callback then runs at once. */
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        if (outcome != null && !super.isDone()) {
            settle();
        }
        return super.newIncompleteFuture();
    }

    // ---- polling

    /** Whether the outcome is published but callbacks are still pending. Settles the future if it has none. */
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

    /** The published outcome in an ordinary future, which wraps failures as callers expect. */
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

    /** Overrides a Java 19 method. NB: {@code state()} cannot be overridden, since Java 17 lacks its return type. */
    public T resultNow() {
        if (!isDone() || isCompletedExceptionally()) {
            throw new IllegalStateException("the future has no result");
        }
        return join();
    }

    /** Overrides a Java 19 method. */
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

    /** Waits in a way that lets a fork-join pool replace the thread meanwhile. */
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
