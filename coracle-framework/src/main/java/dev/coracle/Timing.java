package dev.coracle;

import dev.coracle.node.Clock;

/** A member's clock, and the durations that follow from its settings. */
record Timing(Clock clock, long tickNanos, long electionNanos, long requestNanos) {
    static Timing of(Settings<?, ?, ?> settings, Clock clock) {
        long tickNanos = settings.tickInterval.toNanos();
        return new Timing(clock, tickNanos, tickNanos * settings.electionTicks, settings.requestTimeout.toNanos());
    }

    long nanoTime() {
        return clock.nanoTime();
    }

    /** The deadline of a request that begins now. */
    long requestDeadlineNanos() {
        return nanoTime() + requestNanos;
    }
}
