package dev.coracle.effects;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Passes the events of a topic on to another system. The leader of a group calls it with one batch at a time, on a thread that
 * serves only this topic, so it may block. Up to eight groups of a host call it at once, and the others wait.
 *
 * @param <T> the type of the topic
 */
@FunctionalInterface
public interface Publisher<T> {
    /**
     * Publishes events in their order. If this throws or the stage fails, they are repeated after a pause. They may also be
     * repeated after a change of leader, while the old leader's batch is still on its way.
     *
     * @param events at least one, all of one source
     * @return completes when the other system has stored all of them
     */
    CompletionStage<?> publish(List<Event<T>> events) throws Exception;

    /**
     * A publisher that is done when it returns.
     *
     * @param <T> the type of the topic
     */
    @FunctionalInterface
    interface Blocking<T> {
        /** Returns when the other system has stored all events; otherwise as {@link Publisher#publish}. */
        void store(List<Event<T>> events) throws Exception;
    }

    /** Lets a lambda that returns nothing serve as a publisher. */
    static <T> Publisher<T> blocking(Blocking<T> publisher) {
        Objects.requireNonNull(publisher, "publisher");
        return events -> {
            publisher.store(events);
            return CompletableFuture.completedStage(true);
        };
    }
}
