package dev.coracle.internal.future;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A future derived from a {@link Promise}. It can be awaited in a simulation, and avoids the common pool. */
final class DerivedFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    private final CallbackDispatcher dispatcher;

    DerivedFuture(CallbackDispatcher dispatcher) {
        this.dispatcher = dispatcher;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new DerivedFuture<>(dispatcher);
    }

    @Override
    public Executor defaultExecutor() {
        return dispatcher;
    }

    @Override
    public T join() {
        announceWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        announceWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        announceWait();
        return super.get(timeout, unit);
    }

    private void announceWait() {
        if (!isDone()) {
            dispatcher.beforeWait(this);
        }
    }
}
