package dev.coracle.testkit.internal.application;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import java.time.Instant;

/**
 * An adapter that lets a workload's state machine use the {@link Effects} of the enclosing {@link SimulatedApplication}. The two
 * have different command types: the application wraps each of the workload's commands together with a request number.
 */
public record WorkloadEffectsAdapter<C>(Effects<RequestIdEnvelope<C>> outer) implements Effects<C> {
    /**
     * The single topic that receives all of a workload's events, regardless of the topic that the workload named.
     * Emitting the events makes the members store and compare them.
     */
    public static final Topic<byte[]> TOPIC = Topic.of("workload", Codec.bytes());

    public static final Publisher<byte[]> DISCARD = Publisher.blocking(events -> {});

    @Override
    public EntryInfo entry() {
        return outer.entry();
    }

    @Override
    public boolean areActive() {
        return outer.areActive();
    }

    @Override
    public <T> void emit(Topic<T> topic, T event) {
        outer.emit(TOPIC, topic.codec().encode(event));
    }

    @Override
    public void schedule(String name, Instant time, C command) {
        outer.schedule(name, time, new RequestIdEnvelope<>(0, command));
    }

    @Override
    public void cancel(String name) {
        outer.cancel(name);
    }

    /** Emits the command as an event instead of sending it, because a workload has only one group. */
    @Override
    public <T> void send(Recipient<T> recipient, T command) {
        outer.emit(TOPIC, recipient.commands().encode(command));
    }

    @Override
    public long backlog(Recipient<?> recipient) {
        return 0;
    }
}
