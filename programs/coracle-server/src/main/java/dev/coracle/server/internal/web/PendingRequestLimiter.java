package dev.coracle.server.internal.web;

import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Limits the number of HTTP requests that wait for the cluster. Further requests get status 503. */
public final class PendingRequestLimiter {
    private final Semaphore requests;

    public PendingRequestLimiter(int maxRequests) {
        requests = new Semaphore(maxRequests);
    }

    /**
     * Starts a request to the cluster, and passes its result to {@code onDone} asynchronously. If too many requests are
     * already pending, responds with status 503 instead.
     */
    public <T> void answer(
            Context context, Supplier<? extends CompletableFuture<? extends T>> request, Consumer<? super T> onDone) {
        if (!requests.tryAcquire()) {
            throw new HttpResponseException(503, "too many requests are in progress; ask again in a moment");
        }
        CompletableFuture<? extends T> future;
        try {
            future = request.get();
        } catch (RuntimeException | Error e) {
            requests.release();
            throw e;
        }
        context.future(() ->
                future.whenComplete((value, failure) -> requests.release()).thenAccept(onDone));
    }
}
