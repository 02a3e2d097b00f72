package dev.coracle.internal.foundation.future;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A future that is derived from a {@link RequestPromise}, for example by {@code thenApply}. Unlike a plain
 * {@code CompletableFuture}, it supports blocking waits in a simulation. It also throws an exception if a wait inside
 * the state machine's {@code apply} would deadlock.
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
     * Prepares the current thread to wait for this stage. Returns null if the thread may simply block on this stage.
     *
     * <p>Inside the state machine's {@code apply}, blocking would deadlock if only the state machine's thread can
     * complete this stage. There, this method returns another future to wait on. That future completes as soon as this
     * stage has completed, or is known to depend on the state machine's thread.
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
