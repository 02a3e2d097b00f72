package dev.coracle.junit;

import dev.coracle.Raft;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A clock whose wall-clock time a test can advance. The monotonic time, which drives elections and timeouts, stays
 * real.
 */
final class AdjustableWallClock implements Clock {
    private final World real = World.real();
    private final AtomicLong aheadMillis = new AtomicLong();

    @Override
    public long nanoTime() {
        return real.clock().nanoTime();
    }

    @Override
    public long timeMillis() {
        return real.timeMillis() + aheadMillis.get();
    }

    World newWorld() {
        World own = World.real();
        return new World(this, own.disk(), own.random(), own.threads(), own.networks());
    }

    /**
     * Advances the wall clock, and waits until the given groups have fired all timers that have become due. This method
     * waits by polling each group's status. The status request also makes the group's leader read the clock again.
     */
    void advance(Duration duration, List<? extends Raft<?, ?, ?>> groups) {
        if (duration.isNegative()) {
            throw new IllegalArgumentException("duration: " + duration + " must not be negative");
        }
        aheadMillis.addAndGet(duration.toMillis());
        long deadlineNanos = nanoTime() + RaftClusterExtension.REQUEST_TIMEOUT.toNanos();
        for (Raft<?, ?, ?> group : groups) {
            for (EffectsStatus status = group.effects().status().join();
                    !status.overdue().isZero();
                    status = group.effects().status().join()) {
                if (nanoTime() - deadlineNanos > 0) {
                    throw new IllegalStateException("timers stay due: " + status);
                }
            }
        }
    }
}
