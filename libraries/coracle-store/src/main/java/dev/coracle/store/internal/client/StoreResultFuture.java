package dev.coracle.store.internal.client;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A future that is returned to the application. Its callbacks may block, so they run on the callback executor and not
 * on the store's threads. Methods such as {@code get} and {@code isDone} see the outcome immediately, even while all
 * callback threads are busy.
 */
public final class StoreResultFuture<T> extends CompletableFuture<T> {
    private final Executor callbacks;

    /**
     * An internal future that holds the result or failure. It completes first, and the enclosing future completes later
     * on the callback executor. The application cannot add callbacks to the internal future.
     */
    final CompletableFuture<T> outcome = new CompletableFuture<>();

    public StoreResultFuture(Executor callbacks) {
        this.callbacks = callbacks;
    }

    /**
     * Takes over the result or failure of {@code done}, which must be complete. This future's callbacks then run on the
     * callback executor. Calling this method again has no effect.
     */
    public void publish(CompletableFuture<T> done) {
        Throwable failure = done.isCompletedExceptionally() ? failureOf(done) : null;
        publish(failure == null ? done.join() : null, failure);
    }

    void publish(@Nullable T value, @Nullable Throwable failure) {
        Receiver.complete(outcome, value, failure);
        callbacks.execute(this::settle);
    }

    private static Throwable failureOf(CompletableFuture<?> failed) {
        return failed.handle((value, failure) -> failure).join();
    }

    /** Completes this future with the result or failure in {@code outcome}, and runs this future's callbacks. */
    private void settle() {
        if (outcome.isCompletedExceptionally()) {
            super.completeExceptionally(failureOf(outcome));
        } else {
            super.complete(outcome.join());
        }
    }

    /**
     * Returns the internal future that holds the result or failure. If that outcome is known and no callbacks are
     * waiting, first completes this outer future too, because some inherited methods cannot be overridden and see only
     * the outer future.
     */
    private CompletableFuture<T> observed() {
        if (outcome.isDone() && !super.isDone() && getNumberOfDependents() == 0) {
            settle();
        }
        return outcome;
    }

    /**
     * Completes this future if its result or failure is already known. The JDK calls this method before it adds a
     * callback. A callback that is added after the result is known therefore runs immediately, as with any completed
     * future.
     */
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        if (outcome.isDone() && !super.isDone()) {
            settle();
        }
        return new CompletableFuture<>();
    }

    @Override
    public boolean complete(T value) {
        boolean first = outcome.complete(value);
        settle();
        return first;
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        boolean first = outcome.completeExceptionally(failure);
        settle();
        return first;
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return completeExceptionally(new CancellationException()) || isCancelled();
    }

    @Override
    public CompletableFuture<T> completeAsync(Supplier<? extends T> supplier, Executor executor) {
        var unused = outcome.completeAsync(supplier, executor)
                .whenComplete((value, failure) -> callbacks.execute(this::settle));
        return this;
    }

    @Override
    public void obtrudeValue(T value) {
        outcome.obtrudeValue(value);
        super.obtrudeValue(value);
    }

    @Override
    public void obtrudeException(Throwable failure) {
        outcome.obtrudeException(failure);
        super.obtrudeException(failure);
    }

    @Override
    public boolean isDone() {
        return observed().isDone();
    }

    @Override
    public boolean isCompletedExceptionally() {
        return observed().isCompletedExceptionally();
    }

    @Override
    public boolean isCancelled() {
        return observed().isCancelled();
    }

    @Override
    public T getNow(T valueIfAbsent) {
        return observed().getNow(valueIfAbsent);
    }

    /**
     * Returns this future's result without waiting. On Java 19 and later, this overrides {@code Future.resultNow}. The
     * related {@code state()} cannot be overridden, because Java 17 lacks its return type.
     */
    public T resultNow() {
        if (!isDone() || isCompletedExceptionally()) {
            throw new IllegalStateException("the future has no result");
        }
        return join();
    }

    /**
     * Returns the exception with which this future failed. On Java 19 and later, this overrides
     * {@code Future.exceptionNow}.
     */
    public Throwable exceptionNow() {
        if (!isCompletedExceptionally() || isCancelled()) {
            throw new IllegalStateException("the future has not failed");
        }
        return StoreExceptionFactory.cause(failureOf(outcome));
    }

    @Override
    public T join() {
        try {
            return outcome.join();
        } finally {
            var unused = observed();
        }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        try {
            return outcome.get();
        } finally {
            var unused = observed();
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return outcome.get(timeout, unit);
        } finally {
            var unused = observed();
        }
    }
}
