package dev.coracle.internal.foundation.settings;

import dev.coracle.node.Clock;

/** A member's clock, together with its tick interval, election timeout and request timeout. */
public record MemberTiming(Clock clock, long tickNanos, long electionNanos, long requestNanos) {
    public static MemberTiming of(MemberConfiguration<?, ?, ?> settings, Clock clock) {
        long tickNanos = settings.tickInterval.toNanos();
        return new MemberTiming(
                clock, tickNanos, tickNanos * settings.electionTicks, settings.requestTimeout.toNanos());
    }

    public long nanoTime() {
        return clock.nanoTime();
    }

    /** Returns the deadline for a request that starts now. */
    public long requestDeadlineNanos() {
        return nanoTime() + requestNanos;
    }
}
