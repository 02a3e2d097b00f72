package dev.coracle.testkit.internal.fault;

import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Schedules the delayed steps of faults, and the repairs of faults. A step or repair that falls due after {@link #hold}
 * is postponed until {@link #release}, so that nothing breaks and nothing is repaired between the two calls.
 */
public final class FaultScheduler {
    /** The duration to give a fault that should last until it is explicitly repaired. */
    public static final Duration UNTIL_REPAIRED = Duration.ofDays(1);

    private final SimulationEnvironment processes;
    private final List<Runnable> postponed = new ArrayList<>();
    private boolean held;
    private boolean ended;

    public FaultScheduler(SimulationEnvironment processes) {
        this.processes = processes;
    }

    public void after(Duration delay, Runnable action) {
        processes.after(delay, () -> {
            if (held) {
                postponed.add(action);
            } else {
                action.run();
            }
        });
    }

    /** Schedules a later step of a fault. The step is dropped if the run has stopped injecting faults by then. */
    public void unlessEnded(Duration delay, Runnable step) {
        after(delay, () -> {
            if (!ended) {
                step.run();
            }
        });
    }

    /** Schedules {@code repair}, which undoes a fault, to run after a random delay of up to six election timeouts. */
    public void repairLater(SplittableRandom random, Runnable repair) {
        after(Duration.ofNanos(random.nextLong(6 * SimulationTimeouts.ELECTION_NANOS)), repair);
    }

    /** Records that the run's phase of faults is over, so that no further fault may be injected. */
    public void end() {
        ended = true;
    }

    public boolean hasEnded() {
        return ended;
    }

    public boolean isHeld() {
        return held;
    }

    public void hold() {
        held = true;
    }

    public void release() {
        held = false;
        postponed.forEach(action -> after(Duration.ZERO, action));
        postponed.clear();
    }
}
