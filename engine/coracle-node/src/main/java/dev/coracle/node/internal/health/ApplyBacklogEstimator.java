package dev.coracle.node.internal.health;

import dev.coracle.node.internal.apply.StateMachineCallMonitor;

/**
 * Estimates from the state machine's recent speed whether it is behind, which means that it needs more than an election
 * timeout for its backlog. Used only by the node's event loop.
 */
final class ApplyBacklogEstimator {
    private final long electionTicks;
    private final StateMachineCallMonitor activity;

    // The values at the previous tick.
    private long commit;
    private long applied;
    private long steps;

    // The recent ticks in which the state machine has had a backlog, and the entries that it has applied in them.
    private double busyTicks;
    private double entries;

    ApplyBacklogEstimator(long electionTicks, StateMachineCallMonitor activity) {
        this.electionTicks = electionTicks;
        this.activity = activity;
    }

    void tick(long newCommit) {
        long newApplied = activity.appliedIndex();
        long newSteps = activity.steps();
        double weight = busyTicks < electionTicks ? 1 : 1 - 1 / busyTicks;
        boolean keepsUp = newApplied >= commit;
        busyTicks = keepsUp ? 0 : weight * busyTicks + 1;
        // A restored snapshot counts as one entry.
        entries = keepsUp ? 0 : weight * entries + Math.min(newApplied - applied, newSteps - steps);
        commit = newCommit;
        applied = newApplied;
        steps = newSteps;
    }

    /** Returns whether applying the entries up to {@code index} would take more than an election timeout. */
    boolean isBehind(long index) {
        // A shorter measurement would mistake a brief pause for a slow state machine.
        return busyTicks >= Math.max(2, electionTicks / 5.0)
                && (index - activity.appliedIndex()) * busyTicks > Math.max(1, entries) * electionTicks;
    }
}
