package dev.coracle.scenarios.run;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.StoreRevisions;
import dev.coracle.effects.EffectsControl;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.scenarios.effects.EffectCommand;
import dev.coracle.scenarios.effects.EffectCountingStateMachine;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.cluster.SingleGroupCluster;
import dev.coracle.testkit.internal.run.MemberDisasterScenarios;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Runs one {@link EffectCountingStateMachine} state machine on a cluster of standalone members. */
final class SingleGroupOutboxFixture implements OutboxClusterFixture {
    private final SingleGroupCluster<EffectCommand, Long> cluster;
    private final SimulationEnvironment processes;
    private final SimProcess outside;
    private @Nullable RaftClient<EffectCommand, Long> client;
    private @Nullable ClusterClient console;

    SingleGroupOutboxFixture(SimulationEnvironment processes, Choices choices, SplittableRandom random) {
        this.processes = processes;
        cluster = new SingleGroupCluster<>(
                processes,
                EffectCommand.CODEC,
                Codec.int64(),
                host -> EffectCountingStateMachine.of(choices.rules(), 0, false),
                builder -> builder);
        cluster.setBuilders((host, machine) -> {
            RaftBuilder<EffectCommand, Long, StateMachine<EffectCommand, Long>> builder = Raft.builder(
                            machine, EffectCommand.CODEC, Codec.int64())
                    .snapshotEntries(choices.snapshotEntries())
                    .catchUpEntries(choices.catchUpEntries())
                    .heartbeatTicks(3)
                    .applicationVersion(choices.since())
                    .effectsSince(choices.since())
                    .publisher(
                            EffectCountingStateMachine.TOPIC, choices.receiver().publisherOf(host));
            if (choices.keepKeys() != null) {
                builder.keepKeys(choices.keepKeys());
            }
            return choices.maxEffectBytes() == 0 ? builder : builder.maxEffectBytes(choices.maxEffectBytes());
        });
        if (choices.onDisk()) {
            cluster.setDiskMachines(new DiskStateMachineFactory(processes, random, cluster::directory));
        }
        outside = processes.bootClient();
    }

    @Override
    public SimulatedDeployment<?, ?> cluster() {
        return cluster;
    }

    @Override
    public List<SingleGroupCluster<EffectCommand, Long>> groups() {
        return List.of(cluster);
    }

    @Override
    public SimProcess clientProcess() {
        return outside;
    }

    @Override
    public RaftClient<EffectCommand, Long> client(int group) {
        if (client == null) {
            client = FrameworkAccess.get()
                    .open(
                            RaftClient.builder(EffectCommand.CODEC, Codec.int64())
                                    .addresses(processes.addresses())
                                    .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT),
                            outside.world());
        }
        return client;
    }

    @Override
    public EffectsControl control(int group) {
        if (console == null) {
            console = FrameworkAccess.get()
                    .open(
                            ClusterClient.builder()
                                    .addresses(processes.addresses())
                                    .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT),
                            outside.world());
        }
        cluster.calls().note("ClusterClient.effects/0");
        return console.effects();
    }

    @Override
    public void discardClients() {
        if (client != null) {
            outside.after(0, client::close);
        }
        if (console != null) {
            outside.after(0, console::close);
        }
        client = null;
        console = null;
    }

    @Override
    public boolean restoreOlderState(SimulatedOperator operator, Runnable meanwhile, SplittableRandom random) {
        var unused = new MemberDisasterScenarios(cluster, operator, random)
                .replaceByOlderState(StoreRevisions.LARGE, meanwhile);
        return false;
    }
}
