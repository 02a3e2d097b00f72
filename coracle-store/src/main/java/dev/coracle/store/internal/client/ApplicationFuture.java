package dev.coracle.store.internal.client;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * A future that the application gets. Its callbacks may block, so they run on the application's threads and not on the store's.
 * Waiting and polling see the outcome at once, even while all those threads are busy.
 */
public final class ApplicationFuture<T> extends CompletableFuture<T> {
    private final Executor callbacks;

    /** Done before this future is, or at the same time. The application cannot add callbacks to it. */
    final CompletableFuture<T> outcome = new CompletableFuture<>();

    public ApplicationFuture(Executor callbacks) {
        this.callbacks = callbacks;
    }

    /** Takes the outcome of a future that is done. Runs no callback, and does no harm twice. */
    public void publish(CompletableFuture<T> done) {
        if (done.isCompletedExceptionally()) {
            outcome.completeExceptionally(failureOf(done));
        } else {
            outcome.complete(done.join());
        }
        callbacks.execute(this::settle);
    }

    private static Throwable failureOf(CompletableFuture<?> failed) {
        return failed.handle((value, failure) -> failure).join();
    }

    /** Completes this future with the outcome, and runs its callbacks. */
    private void settle() {
        if (outcome.isCompletedExceptionally()) {
            super.completeExceptionally(failureOf(outcome));
        } else {
            super.complete(outcome.join());
        }
    }

    /** The outcome. Settles this future if that runs no callback, for the methods that cannot be overridden. */
    private CompletableFuture<T> observed() {
        if (outcome.isDone() && !super.isDone() && getNumberOfDependents() == 0) {
            settle();
        }
        return outcome;
    }

    /** Called before a callback is added. As with any future that is done, the callback then runs at once. */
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

    /** Overrides a Java 19 method. NB: {@code state()} cannot be overridden, since Java 17 lacks its return type. */
    public T resultNow() {
        if (!isDone() || isCompletedExceptionally()) {
            throw new IllegalStateException("the future has no result");
        }
        return join();
    }

    /** Overrides a Java 19 method. */
    public Throwable exceptionNow() {
        if (!isCompletedExceptionally() || isCancelled()) {
            throw new IllegalStateException("the future has not failed");
        }
        return Failures.cause(failureOf(outcome));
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
