package dev.coracle.effects;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Publishes the events of one topic to an external system, such as a message broker or a database. The leader of a
 * group calls the publisher with one batch at a time, on a thread dedicated to the topic, so the publisher may block.
 * On a host, up to eight groups call it concurrently while the others wait.
 *
 * @param <T> the type of the events
 */
@FunctionalInterface
public interface Publisher<T> {
    /**
     * Publishes a batch of events in order. If this method throws or the returned stage fails, the batch is retried
     * after a backoff. A new leader may also publish the events again, even while the old leader's batch is still in
     * flight.
     *
     * @param events one or more events that a single group emitted
     * @return a stage that completes when the external system has stored all of the events
     */
    CompletionStage<?> publish(List<Event<T>> events) throws Exception;

    /**
     * A synchronous publisher, which returns only after the events have been stored. Convert it with
     * {@link Publisher#blocking}.
     *
     * @param <T> the type of the events
     */
    @FunctionalInterface
    interface Blocking<T> {
        /**
         * Publishes a batch of events, and returns when the external system has stored all of them. Batches are retried
         * as described for {@link Publisher#publish}.
         */
        void store(List<Event<T>> events) throws Exception;
    }

    /** Adapts a synchronous function, typically a lambda that returns nothing, to an asynchronous publisher. */
    static <T> Publisher<T> blocking(Blocking<T> publisher) {
        Objects.requireNonNull(publisher, "publisher");
        return events -> {
            publisher.store(events);
            return CompletableFuture.completedStage(true);
        };
    }
}
