package dev.coracle.entities.internal.client;

import dev.coracle.RaftException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** An idempotent request that is in flight, and is retried while its caller waits for the response. */
final class RetriedRequest<T> {
    /** Each attempt waits for a leader until the client's request timeout, so the attempts need no backoff. */
    private static final int MAX_ATTEMPTS = 6;

    private final String subject;
    private final Supplier<CompletableFuture<T>> sender;
    private CompletableFuture<T> attempt;

    /** Sends the request. {@code subject} names its recipient in error messages. */
    RetriedRequest(String subject, Supplier<CompletableFuture<T>> sender) {
        this.subject = subject;
        this.sender = sender;
        attempt = sender.get();
    }

    /**
     * Sends one request to each of a number of shards concurrently, and returns the responses. After a failure, lets
     * the other attempts end before it throws, so that they do not overlap with the caller's next requests.
     */
    static <T> List<T> awaitAll(int shards, IntFunction<RetriedRequest<T>> request) throws IOException {
        List<RetriedRequest<T>> sent = new ArrayList<>();
        for (int shard = 0; shard < shards; shard++) {
            sent.add(request.apply(shard));
        }
        List<T> responses = new ArrayList<>();
        try {
            for (RetriedRequest<T> each : sent) {
                responses.add(each.await());
            }
        } catch (IOException e) {
            sent.forEach(
                    each -> each.attempt.handle((response, failure) -> true).join());
            throw e;
        }
        return responses;
    }

    /** Retries a blocking request like the asynchronous ones, but throws its last exception unchanged. */
    static <T> T call(Supplier<T> request) {
        for (int attempts = 1; ; attempts++) {
            try {
                return request.get();
            } catch (RaftException e) {
                if (isFinal(e, attempts)) {
                    throw e;
                }
            }
        }
    }

    private static boolean isFinal(RaftException failure, int attempts) {
        return attempts == MAX_ATTEMPTS || failure.certainty() == RaftException.Certainty.NOT_DONE;
    }

    T await() throws IOException {
        for (int attempts = 1; ; attempts++) {
            try {
                return attempt.join();
            } catch (CompletionException e) {
                RaftException failure = RaftException.of(e);
                if (isFinal(failure, attempts)) {
                    // The message of a wrapped IOException would begin with the name of its class.
                    Throwable reason = e.getCause() instanceof IOException io ? io : failure;
                    throw new IOException(subject + ": " + reason.getMessage(), failure);
                }
                attempt = sender.get();
            }
        }
    }
}
