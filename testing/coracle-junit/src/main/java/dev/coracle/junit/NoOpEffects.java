package dev.coracle.junit;

import dev.coracle.EntryInfo;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Topic;
import java.time.Instant;

/**
 * An {@code Effects} implementation that discards all events, messages and timers. {@link SnapshotRoundTripCheck} can ignore
 * them, because they are not part of the snapshot that the state machine writes.
 */
record NoOpEffects<C>(EntryInfo entry) implements Effects<C> {
    @Override
    public boolean areActive() {
        return true;
    }

    @Override
    public <T> void emit(Topic<T> topic, T event) {}

    @Override
    public void schedule(String name, Instant time, C command) {}

    @Override
    public void cancel(String name) {}

    @Override
    public <T> void send(Recipient<T> recipient, T command) {}

    @Override
    public long backlog(Recipient<?> recipient) {
        return 0;
    }
}
