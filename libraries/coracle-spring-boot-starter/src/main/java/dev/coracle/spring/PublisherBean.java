package dev.coracle.spring;

import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A bean that publishes the events of one topic to an external system (transactional outbox). It serves the
 * application's Raft member, or all groups of the application's host. The bean must not depend on the {@code Raft} or
 * {@code RaftHost} bean, because those are created later.
 *
 * <p>Publishing starts in the lifecycle phase {@code Integer.MAX_VALUE - 1}, so a {@code SmartLifecycle} that subscribes
 * to the events needs a lower phase. Publishing ends when the application context begins to close.
 *
 * @param <T> the event type of the topic
 */
public interface PublisherBean<T> extends Publisher<T> {
    /** Returns the topic whose events this bean publishes. It must be the same on every call. */
    Topic<T> topic();

    /** Returns a bean that passes the events of a topic to the given publisher. */
    static <T> PublisherBean<T> of(Topic<T> topic, Publisher<T> publisher) {
        return new PublisherBean<>() {
            @Override
            public Topic<T> topic() {
                return topic;
            }

            @Override
            public CompletionStage<?> publish(List<Event<T>> events) throws Exception {
                return publisher.publish(events);
            }
        };
    }
}
