package dev.coracle.spring;

import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A bean that publishes the events of one topic from the transactional outbox, for the application's member or for all
 * groups of its host. It must not depend on the {@code Raft} or {@code RaftHost} bean, which is created after it.
 *
 * <p>The bean is first called when all other beans exist, or when events have waited for 10 seconds. It is not called
 * after the context has begun to close.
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
