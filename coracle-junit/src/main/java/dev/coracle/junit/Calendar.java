package dev.coracle.junit;

import dev.coracle.Raft;
import dev.coracle.World;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.node.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** The machine's clock, with a calendar that a test can set forward. Elections and timeouts keep their real time. */
final class Calendar implements Clock {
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

    /** Returns when the groups have no timer that is due. Each request for the status wakes a leader. */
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
