package dev.coracle.internal.future;

import dev.coracle.StopReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The future of {@code Raft.stopped}. All callers share it, since a copy for each health check would accumulate for as long as
 * the member runs. So no caller can complete it, and a timeout applies to a copy.
 */
public final class StopFuture extends Promise<StopReason> {
    public StopFuture(CallbackDispatcher answers) {
        super(answers);
        // The JVM links the code that completes a future at its first use, which takes memory. A member that runs
        // out of memory must still be able to report its end.
        Promise<Boolean> first = answers.newPromise();
        var unused = first.thenAccept(done -> {});
        first.complete(true);
    }

    @Override
    void settleElsewhere() {
        // The thread that stops the member runs the callbacks, and keeps the process alive for them.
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
