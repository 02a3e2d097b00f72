package dev.coracle.internal.request;

import dev.coracle.node.Failure;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;

/** The requests of one route that are waiting for a retry. Thread-safe. */
public final class ParkedAttempts {
    /** Sorted by attempt number, so that the oldest is retried first. */
    private final ConcurrentSkipListMap<Long, Attempt<?>> attempts = new ConcurrentSkipListMap<>();

    void add(Attempt<?> attempt) {
        attempts.put(attempt.number(), attempt);
    }

    void remove(Attempt<?> attempt) {
        attempts.remove(attempt.number());
    }

    /** Retries all waiting requests immediately. */
    public void wakeAll() {
        list().forEach(Attempt::wake);
    }

    /** Fails all waiting requests. */
    public void stopAll(Failure failure) {
        list().forEach(attempt -> attempt.stop(failure));
    }

    /** Returns the waiting requests, oldest first. */
    public List<Attempt<?>> list() {
        return List.copyOf(attempts.values());
    }
}
