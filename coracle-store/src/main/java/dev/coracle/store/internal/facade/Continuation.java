package dev.coracle.store.internal.facade;

import dev.coracle.RaftException;
import dev.coracle.store.internal.client.ApplicationFuture;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.client.TracedCall;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous call that goes on with the application's code after a request, such as a codec. That code may block or throw,
 * so it runs on the threads of callbacks, and what it throws fails the call as it is.
 */
final class Continuation<R> {
    /** What the application gets. Once it is done, no further step begins. */
    final ApplicationFuture<R> result;

    private final Scheduler scheduler;
    private final @Nullable TracedCall traced = TracedCall.current();

    Continuation(Scheduler scheduler) {
        this.scheduler = scheduler;
        result = new ApplicationFuture<>(scheduler.callbacks());
    }

    /** Ends the call with what a function makes of a request's answer. */
    <T> CompletableFuture<R> endWith(CompletableFuture<T> request, Function<T, R> function) {
        after(request, answer -> result.complete(function.apply(answer)));
        return result;
    }

    /** Runs a step that completes the result or arranges the next step, unless the request fails. */
    <T> void after(CompletableFuture<T> request, Consumer<T> step) {
        scheduler.whenDone(
                request,
                (answer, failure) -> {
                    if (failure == null) {
                        scheduler.callbacks().execute(() -> run(step, answer));
                    } else {
                        result.publish(CompletableFuture.failedFuture(failure));
                    }
                },
                thrown -> result.publish(CompletableFuture.failedFuture(RaftException.of(thrown))));
    }

    /** Makes a request as a part of this call. */
    <T> CompletableFuture<T> send(Supplier<CompletableFuture<T>> request) {
        return TracedCall.within(traced, request);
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
