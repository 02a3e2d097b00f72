package dev.coracle.sim;

import dev.coracle.node.Clock;

/**
 * A clock that advances only when told to. It starts at a negative value, because a monotonic clock has an arbitrary
 * origin.
 */
public final class SimClock implements Clock {
    private long now = -2_000_000_000L;

    /** Creates a clock set to minus two seconds. */
    public SimClock() {}

    @Override
    public long nanoTime() {
        return now;
    }

    /** Advances the clock by {@code nanos} nanoseconds. */
    public void advance(long nanos) {
        now += nanos;
    }
}
