package dev.coracle.scenarios.run;

import dev.coracle.RaftClient;
import dev.coracle.effects.EffectsControl;
import dev.coracle.scenarios.effects.EffectCommand;
import dev.coracle.scenarios.effects.EffectCountingStateMachine;
import dev.coracle.scenarios.effects.SimulatedEventConsumer;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimProcess;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The cluster of an {@link EffectSimulation}, which consists of either standalone members or multi-group hosts. */
interface OutboxClusterFixture {
    /** The settings that were randomly chosen for a run. A limit of 0 or null means the default. */
    record Choices(
            EffectCountingStateMachine.Rules rules,
            SimulatedEventConsumer receiver,
            boolean onDisk,
            int snapshotEntries,
            int catchUpEntries,
            int since,
            long maxEffectBytes,
            @Nullable Duration keepKeys) {}

    SimulatedDeployment<?, ?> cluster();

    /**
     * Returns the run's Raft groups. A group's position in the list is its number in the run's {@code RaftGroupLayout}.
     */
    List<? extends RaftGroupTracker<EffectCommand, Long>> groups();

    /** Returns the process in which the remote client runs. */
    SimProcess clientProcess();

    RaftClient<EffectCommand, Long> client(int group);

    /** Returns the administrative API for a group's effects. Its calls run in the remote client's process. */
    EffectsControl control(int group);

    /** Closes the remote clients, for example because a restore has replaced the cluster that they know. */
    void discardClients();

    /** Starts a backup while the clients keep sending requests. Does nothing for a cluster of standalone members. */
    default void backUp(int host) {}

    /**
     * Simulates the loss of the whole cluster, and then starts one member or host from an older state.
     *
     * @param meanwhile runs the clients' workload for a while
     * @return whether event publishing, which a restore normally suspends, has already been resumed
     */
    boolean restoreOlderState(SimulatedOperator operator, Runnable meanwhile, SplittableRandom random);
}
