package dev.coracle.internal.foundation.world;

import dev.coracle.node.Clock;

/** A {@link Clock} backed by the system's monotonic clock and wall clock. */
public final class SystemClockSource implements Clock {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long timeMillis() {
        return System.currentTimeMillis();
    }
}
