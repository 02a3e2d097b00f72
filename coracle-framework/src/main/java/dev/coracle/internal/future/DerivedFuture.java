package dev.coracle.internal.future;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A future that the application derives from a {@link Promise}. It can be awaited in a simulation, and avoids the common pool. */
final class DerivedFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    private final CallbackDispatcher answers;

    DerivedFuture(CallbackDispatcher answers) {
        this.answers = answers;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new DerivedFuture<>(answers);
    }

    @Override
    public Executor defaultExecutor() {
        return answers;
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
            answers.beforeWait(this);
        }
    }
}
