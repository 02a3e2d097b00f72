package dev.coracle.internal.foundation.future;

import dev.coracle.StopReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The future that {@code Raft.stopped} returns. All callers share one instance, because a copy for each call, for
 * example from a periodic health check, would stay in memory until the member stops. To protect the shared instance,
 * callers cannot complete it, and methods that add a timeout return a copy.
 */
public final class MemberShutdownFuture extends RequestPromise<StopReason> {
    public MemberShutdownFuture(CallbackDispatcher dispatcher) {
        super(dispatcher, false);
        // Complete a dummy future, so that the JVM links the completion code now. Linking allocates memory, which could
        // fail later when the member must report that it stopped for lack of memory.
        RequestPromise<Boolean> warmUp = dispatcher.newPromise();
        var unused = warmUp.thenAccept(done -> {});
        warmUp.complete(true);
    }

    @Override
    void settleAsync() {
        // Do nothing: the thread that stops the member runs this future's callbacks. That thread keeps the process
        // alive until the callbacks have finished.
    }

    @Override
    public StopReason join() {
        refuseEndlessWait();
        return super.join();
    }

    @Override
    public StopReason get() throws InterruptedException, ExecutionException {
        refuseEndlessWait();
        return super.get();
    }

    /**
     * Throws if this future is not done and the caller is inside the state machine's {@code apply} method. Waiting
     * there for the member to stop would block the member forever.
     */
    private void refuseEndlessWait() {
        if (!isDone()) {
            dispatcher.refuseInsideApply();
        }
    }

    @Override
    public boolean complete(StopReason value) {
        return false;
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return false;
    }

    @Override
    public CompletableFuture<StopReason> orTimeout(long timeout, TimeUnit unit) {
        return copy().orTimeout(timeout, unit);
    }

    @Override
    public CompletableFuture<StopReason> completeOnTimeout(StopReason value, long timeout, TimeUnit unit) {
        return copy().completeOnTimeout(value, timeout, unit);
    }

    @Override
    public CompletableFuture<StopReason> completeAsync(Supplier<? extends StopReason> supplier, Executor executor) {
        return copy().completeAsync(supplier, executor);
    }

    @Override
    public void obtrudeValue(StopReason value) {
        throw shared();
    }

    @Override
    public void obtrudeException(Throwable failure) {
        throw shared();
    }

    private static UnsupportedOperationException shared() {
        return new UnsupportedOperationException("the future of stopped() is shared: change a copy() of it");
    }
}
