package dev.coracle.internal.future;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A dependent stage of a {@link RequestPromise}. Blocking on it works in a simulation, and is refused inside {@code apply} if
 * it would deadlock.
 */
final class RequestCompletionStage<T extends @Nullable Object> extends CallbackDispatchingFuture<T> {
    RequestCompletionStage(CallbackDispatcher dispatcher, @Nullable CompletableFuture<Boolean> need) {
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
     * Prepares the current thread to wait for this stage. Returns null if the thread may simply block.
     *
     * <p>Inside the state machine's {@code apply}, blocking could deadlock if this stage depends on the applier thread.
     * In that case this method returns a future for the caller to wait on instead. That future completes when this
     * stage completes, or when the stage turns out to depend on the applier thread.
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
