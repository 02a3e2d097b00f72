package dev.coracle.internal.world;

import dev.coracle.node.Clock;

/** The system's clocks. */
public final class RealClock implements Clock {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long timeMillis() {
        return System.currentTimeMillis();
    }
}
