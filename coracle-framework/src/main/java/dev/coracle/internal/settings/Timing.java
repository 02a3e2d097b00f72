package dev.coracle.internal.settings;

import dev.coracle.node.Clock;

/** A member's clock, and the durations that follow from its settings. */
public record Timing(Clock clock, long tickNanos, long electionNanos, long requestNanos) {
    public static Timing of(Settings<?, ?, ?> settings, Clock clock) {
        long tickNanos = settings.tickInterval.toNanos();
        return new Timing(clock, tickNanos, tickNanos * settings.electionTicks, settings.requestTimeout.toNanos());
    }

    public long nanoTime() {
        return clock.nanoTime();
    }

    /** The deadline of a request that begins now. */
    public long requestDeadlineNanos() {
        return nanoTime() + requestNanos;
    }
}
