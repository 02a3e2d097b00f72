package dev.coracle.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Schedules faults and their repairs. While it is held, nothing breaks and nothing heals. */
final class FaultTimer {
    private final SimulatedCluster<?, ?> cluster;
    private final List<Runnable> postponed = new ArrayList<>();
    private boolean held;

    FaultTimer(SimulatedCluster<?, ?> cluster) {
        this.cluster = cluster;
    }

    void after(Duration delay, Runnable action) {
        cluster.after(delay, () -> {
            if (held) {
                postponed.add(action);
            } else {
                action.run();
            }
        });
    }

    boolean isHeld() {
        return held;
    }

    void hold() {
        held = true;
    }

    void release() {
        held = false;
        postponed.forEach(action -> after(Duration.ZERO, action));
        postponed.clear();
    }
}
