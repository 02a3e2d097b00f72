package dev.coracle.internal.future;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A stage derived from a {@link Promise}. It can be awaited in a simulation. */
final class DerivedFuture<T extends @Nullable Object> extends DispatchedFuture<T> {
    DerivedFuture(CallbackDispatcher dispatcher, @Nullable CompletableFuture<Boolean> need) {
        super(dispatcher, need);
    }

    @Override
    public T join() {
        CompletableFuture<?> decided = beginWait();
        if (decided != null) {
            decided.join();
            refuseUnlessDone();
        }
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        CompletableFuture<?> decided = beginWait();
        if (decided != null) {
            decided.get();
            refuseUnlessDone();
        }
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        CompletableFuture<?> decided = beginWait();
        if (decided != null) {
            decided.get(timeout, unit);
            refuseUnlessDone();
        }
        return super.get(timeout, unit);
    }

    /**
     * Announces a wait. Inside {@code apply}, returns what to wait for first: it is done when this stage is done or turns
     * out to need the applier. Null if the thread may simply wait.
     */
    private @Nullable CompletableFuture<?> beginWait() {
        if (isDone()) {
            return null;
        }
        if (need == null || !dispatcher.isInsideApply()) {
            dispatcher.beforeWait(this);
            return null;
        }
        CompletableFuture<Boolean> decided = need.copy();
        var unused = whenComplete((value, failure) -> decided.complete(true));
        dispatcher.beforeWait(decided);
        return decided;
    }

    private void refuseUnlessDone() {
        if (!isDone()) {
            dispatcher.refuseInsideApply();
        }
    }
}
