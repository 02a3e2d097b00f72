package dev.coracle.entities.internal.local;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A future of {@code TestEntities}. Blocking on a pending wait throws, because no other thread would end the wait. */
final class TestFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    /** The request or wait on which this stage depends. */
    private final CompletableFuture<?> source;

    TestFuture() {
        source = this;
    }

    private TestFuture(CompletableFuture<?> source) {
        this.source = source;
    }

    @Override
    public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
        return new TestFuture<>(source);
    }

    /** Makes the new stage depend on a wait that the function starts. */
    @Override
    public <U extends @Nullable Object> CompletableFuture<U> thenCompose(
            Function<? super T, ? extends CompletionStage<U>> function) {
        if (!isDone() || isCompletedExceptionally()) {
            return super.thenCompose(function);
        }
        CompletableFuture<CompletionStage<U>> next = thenApply(function);
        return next.isCompletedExceptionally()
                ? next.thenCompose(stage -> stage)
                : next.join().toCompletableFuture().copy();
    }

    @Override
    public T join() {
        refuseToBlock();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        refuseToBlock();
        return super.get();
    }

    private void refuseToBlock() {
        if (!isDone() && !source.isDone()) {
            throw new IllegalStateException("await: the condition is false, and no time passes while a test blocks."
                    + " First run the command that satisfies it, or call TestEntities.advance");
        }
    }
}
