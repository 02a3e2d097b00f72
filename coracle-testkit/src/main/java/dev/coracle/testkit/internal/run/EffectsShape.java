package dev.coracle.testkit.internal.run;

import dev.coracle.RaftClient;
import dev.coracle.effects.EffectsControl;
import dev.coracle.testkit.internal.cluster.Deployment;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.cluster.RaftGroup;
import dev.coracle.testkit.internal.effects.Order;
import dev.coracle.testkit.internal.effects.Receiver;
import dev.coracle.testkit.internal.effects.Tally;
import dev.coracle.testkit.internal.world.SimProcess;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** What an {@link EffectsRun} needs of its cluster, which has either single members or hosts. */
interface EffectsShape {
    /** The settings that a seed has chosen. A limit of 0 leaves the default. */
    record Choices(
            Tally.Rules rules,
            Receiver receiver,
            boolean onDisk,
            int snapshotEntries,
            int catchUpEntries,
            int since,
            long maxEffectBytes,
            Duration keepKeys) {}

    Deployment<?, ?> cluster();

    /** By the numbers of the {@link Layout}. */
    List<? extends RaftGroup<Order, Long>> groups();

    /** The process of the client outside the cluster. */
    SimProcess clientProcess();

    RaftClient<Order, Long> client(int group);

    /** The operator's controls of a group's effects. They run in the client's process. */
    EffectsControl control(int group);

    /** Drops clients that may have found another cluster. */
    void discardClients();

    /** Begins a backup while the load goes on, if the shape has a use for it. */
    default void backUp(int host) {}

    /**
     * Loses the cluster, and starts one member or host from an older state.
     *
     * @param meanwhile lets the load go on for a while
     * @return whether the restore has released the publishers
     */
    boolean restoreOlderState(Operator operator, Runnable meanwhile, SplittableRandom random);
}
