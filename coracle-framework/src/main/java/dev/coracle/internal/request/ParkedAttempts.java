package dev.coracle.internal.request;

import dev.coracle.node.Failure;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;

/** The attempts of a route that await a retry. Thread-safe. */
public final class ParkedAttempts {
    /** Sorted by attempt number, so that the oldest is retried first. */
    private final ConcurrentSkipListMap<Long, Attempt<?>> attempts = new ConcurrentSkipListMap<>();

    void add(Attempt<?> attempt) {
        attempts.put(attempt.number(), attempt);
    }

    void remove(Attempt<?> attempt) {
        attempts.remove(attempt.number());
    }

    /** Retries them all immediately. */
    public void wakeAll() {
        list().forEach(Attempt::wake);
    }

    /** Fails them all. */
    public void stopAll(Failure failure) {
        list().forEach(attempt -> attempt.stop(failure));
    }

    /** The oldest comes first. */
    public List<Attempt<?>> list() {
        return List.copyOf(attempts.values());
    }
}
