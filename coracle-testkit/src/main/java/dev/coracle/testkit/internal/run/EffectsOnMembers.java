package dev.coracle.testkit.internal.run;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.StoreRevisions;
import dev.coracle.effects.EffectsControl;
import dev.coracle.testkit.internal.application.DiskMachines;
import dev.coracle.testkit.internal.base.Timing;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.cluster.Deployment;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.effects.Order;
import dev.coracle.testkit.internal.effects.Tally;
import dev.coracle.testkit.internal.world.Processes;
import dev.coracle.testkit.internal.world.SimProcess;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Runs one {@link Tally} state machine on a cluster of standalone members. */
final class EffectsOnMembers implements EffectsShape {
    private final Cluster<Order, Long> cluster;
    private final Processes processes;
    private final SimProcess outside;
    private @Nullable RaftClient<Order, Long> client;
    private @Nullable ClusterClient console;

    EffectsOnMembers(Processes processes, Choices choices, SplittableRandom random) {
        this.processes = processes;
        cluster = new Cluster<>(
                processes, Order.CODEC, Codec.int64(), host -> Tally.of(choices.rules(), 0, false), builder -> builder);
        cluster.setBuilders((host, machine) -> {
            RaftBuilder<Order, Long, StateMachine<Order, Long>> builder = Raft.builder(
                            machine, Order.CODEC, Codec.int64())
                    .snapshotEntries(choices.snapshotEntries())
                    .catchUpEntries(choices.catchUpEntries())
                    .heartbeatTicks(3)
                    .applicationVersion(choices.since())
                    .effectsSince(choices.since())
                    .keepKeys(choices.keepKeys())
                    .publisher(Tally.TOPIC, choices.receiver().publisherOf(host));
            return choices.maxEffectBytes() == 0 ? builder : builder.maxEffectBytes(choices.maxEffectBytes());
        });
        if (choices.onDisk()) {
            cluster.setDiskMachines(new DiskMachines(processes, random, cluster::directory));
        }
        outside = processes.bootClient();
    }

    @Override
    public Deployment<?, ?> cluster() {
        return cluster;
    }

    @Override
    public List<Cluster<Order, Long>> groups() {
        return List.of(cluster);
    }

    @Override
    public SimProcess clientProcess() {
        return outside;
    }

    @Override
    public RaftClient<Order, Long> client(int group) {
        if (client == null) {
            client = RaftClient.builder(Order.CODEC, Codec.int64())
                    .addresses(processes.addresses())
                    .requestTimeout(Timing.REQUEST_TIMEOUT)
                    .open(outside.world());
        }
        return client;
    }

    @Override
    public EffectsControl control(int group) {
        if (console == null) {
            console = ClusterClient.builder()
                    .addresses(processes.addresses())
                    .requestTimeout(Timing.REQUEST_TIMEOUT)
                    .open(outside.world());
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
    public boolean restoreOlderState(Operator operator, Runnable meanwhile, SplittableRandom random) {
        var unused =
                new MemberScenarios(cluster, operator, random).replaceByOlderState(StoreRevisions.LARGE, meanwhile);
        return false;
    }
}
