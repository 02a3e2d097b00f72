package dev.coracle.store.internal.facade;

import dev.coracle.RaftException;
import dev.coracle.store.internal.client.StoreCallTrace;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreResultFuture;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous call that runs application code, such as a codec, after a request completes. That code may block or
 * throw, so it runs on the callback executor, and its exceptions fail the call unwrapped.
 */
final class AsyncStoreCall<R> {
    /** The future that is returned to the application. No further step starts after it has completed. */
    final StoreResultFuture<R> result;

    private final StoreCallbackScheduler scheduler;
    private final @Nullable StoreCallTrace traced = StoreCallTrace.current();

    AsyncStoreCall(StoreCallbackScheduler scheduler) {
        this.scheduler = scheduler;
        result = scheduler.newResult();
    }

    /** Completes the call with the result of applying a function to a request's response. */
    <T> CompletableFuture<R> endWith(CompletableFuture<T> request, Function<T, R> function) {
        after(request, answer -> result.complete(function.apply(answer)));
        return result;
    }

    /**
     * Runs a step after a request succeeds, or fails the call if the request fails. The step must complete the result
     * or schedule another step.
     */
    <T> void after(CompletableFuture<T> request, Consumer<T> step) {
        scheduler.whenDone(
                request,
                (answer, failure) -> {
                    if (failure == null) {
                        scheduler.callbacks().execute(() -> run(step, answer));
                    } else {
                        result.adopt(CompletableFuture.failedFuture(failure));
                    }
                },
                thrown -> result.adopt(CompletableFuture.failedFuture(RaftException.of(thrown))));
    }

    /**
     * Runs {@code request} with this call's tracing context active, so that the request appears in the call's trace.
     */
    <T> CompletableFuture<T> send(Supplier<CompletableFuture<T>> request) {
        return StoreCallTrace.within(traced, request);
    }

    private <T> void run(Consumer<T> step, T answer) {
        try {
            if (!result.isDone()) {
                step.accept(answer);
            }
        } catch (Throwable thrown) {
            result.completeExceptionally(thrown);
        }
    }
}
