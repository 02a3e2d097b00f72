package dev.coracle.internal.foundation.settings;

import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;

/** An event publisher, paired with the topic whose codec decodes its events. */
public record EventPublisherRegistration<T>(Topic<T> topic, Publisher<T> publisher) {}
