package dev.coracle.internal.requests.retry;

import dev.coracle.node.Failure;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/** Holds the requests to one group's leader that are waiting for a retry. Thread-safe. */
public final class RequestRetryQueue {
    /** The waiting requests by sequence number, so that the oldest is retried first. */
    private final ConcurrentSkipListMap<Long, RetryingRequest<?>> attempts = new ConcurrentSkipListMap<>();

    private final AtomicLong lastNumber = new AtomicLong();

    long nextNumber() {
        return lastNumber.incrementAndGet();
    }

    void add(RetryingRequest<?> attempt) {
        attempts.put(attempt.number(), attempt);
    }

    void remove(RetryingRequest<?> attempt) {
        attempts.remove(attempt.number());
    }

    /** Retries all waiting requests immediately. */
    public void wakeAll() {
        list().forEach(RetryingRequest::wake);
    }

    public void stopAll(Failure failure) {
        list().forEach(attempt -> attempt.stop(failure));
    }

    /** Returns the waiting requests, oldest first. */
    public List<RetryingRequest<?>> list() {
        return List.copyOf(attempts.values());
    }
}
