package dev.coracle;

import dev.coracle.node.Clock;

/** The system's clocks. */
final class RealClock implements Clock {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long timeMillis() {
        return System.currentTimeMillis();
    }
}
