package dev.coracle.store.internal.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of a request, in the same step of the {@link StoreCallbackScheduler} as the cluster's response.
 * If it throws, it is called again with a failure, until it returns normally.
 */
@FunctionalInterface
interface Receiver<T> {
    /** Accepts either a value or a failure. The other argument is null. */
    void accept(@Nullable T value, @Nullable Throwable failure);

    /**
     * Returns whether this receiver may get a response on the thread that delivers it, such as a network thread or the
     * applier. It must then be quick, and run neither application code nor other steps.
     */
    default boolean runsInline() {
        return false;
    }

    /** Starts a request, and returns a future of its outcome. */
    static <T> CompletableFuture<T> toFuture(Consumer<Receiver<T>> request) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        request.accept((value, failure) -> complete(outcome, value, failure));
        return outcome;
    }

    static <T> void complete(CompletableFuture<T> future, @Nullable T value, @Nullable Throwable failure) {
        if (failure == null) {
            future.complete(value);
        } else {
            future.completeExceptionally(failure);
        }
    }
}
