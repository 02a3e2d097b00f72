package dev.coracle.store.internal.client;

import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.RequestPromise;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A future that is returned to the application. Its callbacks may block, so they run on the callback executor and not
 * on the store's threads. Methods such as {@code get} and {@code isDone} see the outcome immediately, even while all
 * callback threads are busy.
 */
public final class StoreResultFuture<T> extends RequestPromise<T> {
    /**
     * An internal future that holds the result or failure. It completes before the enclosing future, so that the store's
     * steps never wait for the application's callbacks.
     */
    final CompletableFuture<T> outcome = new CompletableFuture<>();

    StoreResultFuture(CallbackDispatcher callbacks) {
        super(callbacks, false);
    }

    /**
     * Takes over the result or failure of {@code done}, which must be complete. This future's callbacks then run on the
     * callback executor. Calling this method again has no effect.
     */
    public void adopt(CompletableFuture<T> done) {
        Throwable failure = failureOf(done);
        adopt(failure == null ? done.join() : null, failure);
    }

    void adopt(@Nullable T value, @Nullable Throwable failure) {
        Receiver.complete(outcome, value, failure);
        Throwable first = failureOf(outcome);
        if (first == null) {
            answer(outcome.join());
        } else {
            fail(first);
        }
    }

    private static @Nullable Throwable failureOf(CompletableFuture<?> done) {
        return done.isCompletedExceptionally()
                ? done.handle((value, failure) -> failure).join()
                : null;
    }

    @Override
    public boolean complete(T value) {
        boolean first = outcome.complete(value);
        completeAsOutcome();
        return first;
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        boolean first = outcome.completeExceptionally(failure);
        completeAsOutcome();
        return first;
    }

    private void completeAsOutcome() {
        Throwable failure = failureOf(outcome);
        if (failure == null) {
            super.complete(outcome.join());
        } else {
            super.completeExceptionally(failure);
        }
    }

    @Override
    public CompletableFuture<T> completeAsync(Supplier<? extends T> supplier, Executor executor) {
        var unused = outcome.completeAsync(supplier, executor).whenComplete(this::adopt);
        return this;
    }

    @Override
    public void obtrudeValue(T value) {
        complete(value);
        super.obtrudeValue(value);
    }

    @Override
    public void obtrudeException(Throwable failure) {
        completeExceptionally(failure);
        super.obtrudeException(failure);
    }
}
