package dev.coracle.store.internal.client;

import dev.coracle.RaftException;
import dev.coracle.store.internal.model.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Limits a process's pending requests of one sort, so that the cluster's own limits leave room for renewals. Thread-safe. */
final class Quota {
    private static final int MAX_REQUESTS = 4096;

    private final String sort;
    private final long maxBytes;
    private int requests;
    private long bytes;

    Quota(String sort, long maxBytes) {
        this.sort = sort;
        this.maxBytes = maxBytes;
    }

    /** Makes a request if there is room for it. The room is free again before the returned future completes. */
    CompletableFuture<Reply> within(int sizeBytes, Supplier<CompletableFuture<Reply>> request) {
        if (!maybeTake(sizeBytes)) {
            return CompletableFuture.failedFuture(Failures.retryable(
                    RaftException.Kind.OVERLOADED,
                    "this process has " + MAX_REQUESTS + " " + sort + " or " + maxBytes
                            + " bytes of them pending, which is the limit; wait for some to end"));
        }
        CompletableFuture<Reply> outcome = new CompletableFuture<>();
        var unused = request.get().whenComplete((reply, failure) -> {
            release(sizeBytes);
            if (failure == null) {
                outcome.complete(reply);
            } else {
                outcome.completeExceptionally(failure);
            }
        });
        return outcome;
    }

    private synchronized boolean maybeTake(int sizeBytes) {
        if (requests == MAX_REQUESTS || bytes + sizeBytes > maxBytes) {
            return false;
        }
        requests++;
        bytes += sizeBytes;
        return true;
    }

    private synchronized void release(int sizeBytes) {
        requests--;
        bytes -= sizeBytes;
    }
}
