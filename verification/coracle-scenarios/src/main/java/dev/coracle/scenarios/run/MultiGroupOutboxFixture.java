package dev.coracle.scenarios.run;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.StoppedHost;
import dev.coracle.effects.EffectsControl;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.scenarios.effects.EffectCommand;
import dev.coracle.scenarios.effects.EffectCountingStateMachine;
import dev.coracle.scenarios.effects.RaftGroupLayout;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.application.DiskStateMachineFactory;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.run.HostDisasterScenarios;
import dev.coracle.testkit.internal.run.ReplicaPlacementScenario;
import dev.coracle.testkit.internal.run.WorkloadSimulation;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Runs the {@link EffectCountingStateMachine} state machines of a {@link RaftGroupLayout} on a cluster of multi-group hosts. */
final class MultiGroupOutboxFixture implements OutboxClusterFixture {
    private final MultiGroupCluster cluster;
    private final SimulationEnvironment processes;
    private final Choices choices;
    private final RaftGroupLayout layout;
    private final @Nullable ReplicaPlacementScenario placement;
    private final List<HostedGroupTracker<EffectCommand, Long>> groups = new ArrayList<>();
    private final SimProcess outside;
    private @Nullable HostClient client;

    /** The contents of the last successful backup, or null. */
    private byte @Nullable [] backup;

    private boolean backingUp;

    MultiGroupOutboxFixture(
            SimulationEnvironment processes,
            Choices choices,
            @Nullable ReplicaPlacementScenario placement,
            SplittableRandom random) {
        this.placement = placement;
        this.processes = processes;
        this.choices = choices;
        layout = choices.rules().layout();
        cluster = new MultiGroupCluster(processes, (host, builder) -> {
            builder.heartbeatTicks(3)
                    .segmentBytes(16_384)
                    .applicationVersion(choices.since())
                    .publisher(
                            EffectCountingStateMachine.TOPIC, choices.receiver().publisherOf(host));
            if (placement != null) {
                // Synchronize this host's wall clock explicitly. Normally that is a side effect of starting a state
                // machine that uses events, messages or timers, but this host may never get one.
                host.synchronizeCalendar();
                placement.configure(processes.numberOf(host), builder);
            }
        });
        for (int number = 0; number < layout.groups(); number++) {
            HostedGroupTracker<EffectCommand, Long> group =
                    cluster.newGroup(layout.nameOf(number), EffectCommand.CODEC, Codec.int64());
            if (choices.onDisk() && number < layout.shards()) {
                group.setDiskMachines(new DiskStateMachineFactory(processes, random.split(), group::directory));
            }
            groups.add(group);
        }
        if (placement != null) {
            placement.declare(RaftGroupLayout.SHARDS, groups.subList(0, layout.shards()));
            placement.declare(RaftGroupLayout.PLAIN, groups.subList(layout.shards(), groups.size()));
        }
        cluster.declare(RaftGroupLayout.SHARDS, layout.shards(), host -> type(0));
        cluster.declare(RaftGroupLayout.PLAIN, 0, host -> type(layout.shards()));
        outside = processes.bootClient();
    }

    private GroupType<EffectCommand, Long, EffectCountingStateMachine> type(int group) {
        boolean plain = group == layout.shards();
        List<String> names = groups.stream().map(HostedGroupTracker::name).toList();
        GroupType<EffectCommand, Long, EffectCountingStateMachine> type =
                GroupType.<EffectCommand, Long, EffectCountingStateMachine>of(
                                plain ? RaftGroupLayout.PLAIN : RaftGroupLayout.SHARDS,
                                name -> EffectCountingStateMachine.of(
                                        choices.rules(), names.indexOf(name), choices.onDisk()),
                                EffectCommand.CODEC,
                                Codec.int64())
                        .commandCheck(EffectCommand::check)
                        .snapshotEntries(choices.snapshotEntries())
                        .catchUpEntries(choices.catchUpEntries())
                        .effectsSince(plain ? 0 : choices.since());
        type = choices.keepKeys() == null ? type : type.keepKeys(choices.keepKeys());
        type = placement == null ? type : placement.withReplicas(type);
        return choices.maxEffectBytes() == 0 ? type : type.maxEffectBytes(choices.maxEffectBytes());
    }

    @Override
    public SimulatedDeployment<?, ?> cluster() {
        return cluster;
    }

    @Override
    public List<HostedGroupTracker<EffectCommand, Long>> groups() {
        return groups;
    }

    @Override
    public SimProcess clientProcess() {
        return outside;
    }

    private HostClient hosts() {
        if (client == null) {
            client = FrameworkAccess.get()
                    .open(
                            HostClient.builder()
                                    .addresses(processes.addresses())
                                    .requestTimeout(SimulationTimeouts.REQUEST_TIMEOUT),
                            outside.world());
        }
        return client;
    }

    @Override
    public RaftClient<EffectCommand, Long> client(int group) {
        return hosts().client(layout.nameOf(group), type(group));
    }

    @Override
    public EffectsControl control(int group) {
        cluster.calls().note("HostClient.effects/1");
        return hosts().effects(layout.nameOf(group));
    }

    @Override
    public void discardClients() {
        if (client != null) {
            outside.after(0, client::close);
        }
        client = null;
    }

    /**
     * Starts a backup. An even-numbered host writes the backup itself; for an odd-numbered host, the remote client
     * takes it.
     */
    @Override
    public void backUp(int host) {
        RaftHost own = host % 2 == 0 ? cluster.host(host) : null;
        if (backingUp) {
            return;
        }
        backingUp = true;
        SimProcess process = own == null ? outside : processes.process(host);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        process.atEnd(() -> backingUp = false);
        var unused = cluster.calls()
                .block(
                        process,
                        own == null ? "HostClient.backup/1" : "RaftHost.backup/1",
                        WorkloadSimulation.MAX_RUN_TIME,
                        () -> {
                            if (own == null) {
                                hosts().backup(out);
                            } else {
                                own.backup(out);
                            }
                            return out.toByteArray();
                        })
                .whenComplete((bytes, failure) -> {
                    backingUp = false;
                    backup = failure == null ? bytes : backup;
                    processes.note("a backup ends: " + (failure == null ? bytes.length + " bytes" : failure));
                });
    }

    @Override
    public boolean restoreOlderState(SimulatedOperator operator, Runnable meanwhile, SplittableRandom random) {
        // In three of four runs, discard the earlier backup and take a new one while clients are active. A backup that
        // succeeded despite the faults often captured an idle cluster, and so makes a weaker test.
        backup = random.nextInt(4) == 0 ? backup : null;
        for (int tries = 0; backup == null || backingUp; tries++) {
            CommonSimulationSteps.require(
                    Invariant.BACKUP_COMPLETE, tries < 200, "healthy hosts write no backup: " + cluster);
            if (backup == null) {
                processes.after(
                        Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS / 4), () -> backUpOverSlowLink(random));
            }
            meanwhile.run();
        }
        processes.network().recover();
        boolean publishing = random.nextInt(3) == 0;
        StoppedHost.Source source = StoppedHost.Source.host(new ByteArrayInputStream(backup));
        new HostDisasterScenarios(cluster, operator, name -> type(0), random)
                .replaceByOlderState(publishing ? source.publishing() : source);
        return publishing;
    }

    /**
     * Takes a backup while the link to one group's leader is slow. The backup's requests then reach the groups led by
     * that host later than the other groups, which tests that the backup is still consistent.
     */
    private void backUpOverSlowLink(SplittableRandom random) {
        int host = random.nextInt(processes.hosts());
        int other = Math.max(0, groups.get(random.nextInt(layout.shards())).leader());
        processes
                .network()
                .slowDown(processes.address(host), processes.address(other), SimulationTimeouts.ELECTION_NANOS / 4);
        backUp(host);
    }
}
