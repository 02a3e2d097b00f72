package dev.coracle.store.internal.client;

import dev.coracle.RaftException;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Limits the number and total size of a process's pending requests. The cluster has its own limits on pending requests,
 * and this quota leaves room within them for the process's lease renewals. Thread-safe.
 */
final class PendingRequestQuota {
    private static final int MAX_REQUESTS = 4096;

    private final long maxBytes;
    private final StoreCallbackScheduler scheduler;
    private int requests;
    private long bytes;

    PendingRequestQuota(long maxBytes, StoreCallbackScheduler scheduler) {
        this.maxBytes = maxBytes;
        this.scheduler = scheduler;
    }

    /**
     * Sends a request, or fails as overloaded if the quota is used up. The request's share of the quota is released
     * before the returned future completes.
     */
    CompletableFuture<StoreResponse> within(int sizeBytes, Supplier<CompletableFuture<StoreResponse>> request) {
        Room room = new Room(sizeBytes);
        if (!maybeTake(room)) {
            return CompletableFuture.failedFuture(StoreExceptionFactory.retryable(
                    RaftException.Kind.OVERLOADED,
                    "this process has " + MAX_REQUESTS + " requests or " + maxBytes
                            + " bytes of them pending, which is the limit; wait for some to complete"));
        }
        try {
            CompletableFuture<StoreResponse> pending = request.get();
            scheduler.whenDone(pending, () -> {
                release(room);
                try {
                    room.outcome.complete(pending.join());
                } catch (CompletionException failure) {
                    room.outcome.completeExceptionally(StoreExceptionFactory.cause(failure));
                }
            });
        } catch (RuntimeException | Error thrown) {
            release(room);
            StoreCallbackScheduler.failing(room.outcome).accept(thrown);
        }
        return room.outcome;
    }

    private synchronized boolean maybeTake(Room room) {
        room.taken = requests < MAX_REQUESTS && bytes + room.sizeBytes <= maxBytes;
        if (room.taken) {
            requests++;
            bytes += room.sizeBytes;
        }
        return room.taken;
    }

    private synchronized void release(Room room) {
        if (room.taken) {
            room.taken = false;
            requests--;
            bytes -= room.sizeBytes;
        }
    }

    /**
     * The part of the quota that one request has reserved. The {@code taken} flag ensures that it is released only
     * once, even if the releasing callback is retried.
     */
    private static final class Room {
        final int sizeBytes;
        final CompletableFuture<StoreResponse> outcome = new CompletableFuture<>();
        boolean taken;

        Room(int sizeBytes) {
            this.sizeBytes = sizeBytes;
        }
    }
}
