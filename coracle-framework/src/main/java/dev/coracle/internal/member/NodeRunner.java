package dev.coracle.internal.member;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.application.MachineUse;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.ShapeFile;
import dev.coracle.internal.directory.Stores;
import dev.coracle.internal.local.Endpoint;
import dev.coracle.internal.local.FailureAdvice;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.membership.MembershipProtocol;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.state.CommandTracker;
import dev.coracle.internal.state.Replica;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.RestoreException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RaftObserver;
import java.io.UncheckedIOException;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Configures and runs a member's {@link RaftNode}, and closes its threads and its log. */
final class NodeRunner {
    private final Settings<?, ?, ?> settings;
    private final World world;
    private final DataDirectory directory;
    private final ShapeFile shape;
    private final Stores stores;
    private final Replica<?, ?> replica;
    private final MachineUse<?, ?> machine;
    private final Endpoint network;
    private final NodeSlot node;
    private final Lifecycle lifecycle;
    private final MembershipProtocol protocol;
    private final RaftObserver observer;

    // Guarded by this.
    private @Nullable LogStore log;
    private @Nullable AutoCloseable agents;
    private boolean usesMachine;

    NodeRunner(
            Settings<?, ?, ?> settings,
            World world,
            DataDirectory directory,
            ShapeFile shape,
            Stores stores,
            Replica<?, ?> replica,
            MachineUse<?, ?> machine,
            Endpoint network,
            NodeSlot node,
            Lifecycle lifecycle,
            MembershipProtocol protocol,
            RaftObserver observer) {
        this.settings = settings;
        this.world = world;
        this.directory = directory;
        this.shape = shape;
        this.stores = stores;
        this.replica = replica;
        this.machine = machine;
        this.network = network;
        this.node = node;
        this.lifecycle = lifecycle;
        this.protocol = protocol;
        this.observer = observer;
    }

    /** Opens the log and starts the node. Called once. */
    synchronized void run() throws StorageException, StartException {
        NodeConfig config = config(directory.member());
        if (lifecycle.hasStopped()) {
            throw new StartException(StartException.Kind.REFUSED, "the node was closed while it started");
        }
        LogStore opened = stores.log().open();
        log = opened;
        RaftNode started = new RaftNode(
                config,
                opened,
                stores.snapshots(),
                network.transport(),
                replica,
                new SplittableRandom(world.random().nextLong())::nextInt,
                replica.format().changes());
        started.onFailure(this::onFailure);
        machine.begin(started.view().applied() > 0);
        usesMachine = true;
        shape.store();
        ClusterFile file = directory.member();
        if (file.state() == ClusterFile.State.NEW) {
            // From now on the node may vote, so an empty log must never again be mistaken for a new one.
            directory.change(known ->
                    known.withState(known.isFirstMember() ? ClusterFile.State.MEMBER : ClusterFile.State.JOINING));
        }
        if (file.state() == ClusterFile.State.JOINING && started.view().term() == 0 && !directory.inheritedSnapshot()) {
            // A node without a term keeps its snapshots, because its log may have been lost. This one has never been a
            // member, so it can only have an unrecorded copy of a leader's, which takes the room for the next transfer.
            stores.deleteSnapshots();
        }
        file.peers().forEach(network::setPeer);
        node.set(started);
        network.transport().start(started.inbound());
        agents = world.threads().run(started, config, world.clock(), lifecycle::fail);
    }

    @SuppressWarnings("ReferenceEquality") // Another failure may have stopped the node first.
    private void onFailure(Throwable cause) {
        CommandTracker.Failed command = replica.tracker().failed();
        if (cause instanceof RestoreException || (command != null && command.type() == null)) {
            shape.onUndecodableData();
        }
        if (command == null || command.thrown() != cause) {
            lifecycle.fail(cause);
            return;
        }
        String advice = settings.isOnDisk() && cause instanceof UncheckedIOException
                ? FailureAdvice.ofDisk(command)
                : FailureAdvice.of(command, directory.member().clusterId(), settings.name("skipEntry"));
        lifecycle.stop(new StopReason(StopReason.Kind.FAILED, advice, cause));
    }

    private NodeConfig config(ClusterFile file) {
        NodeConfig.Builder builder = NodeConfig.builder();
        protocol.configure(builder, file);
        if (settings.dataDirectory == null) {
            // Snapshots limit the size of an in-memory log and cost no disk writes.
            builder.snapshotGrowthPercent(0);
        }
        if (settings.snapshotEntries > 0) {
            builder.snapshotEntries(settings.snapshotEntries);
        }
        if (settings.snapshotBytesGiven) {
            builder.snapshotBytes(settings.snapshotBytes);
        }
        if (settings.catchUpEntriesGiven) {
            builder.catchUpEntries(settings.catchUpEntries);
        }
        return builder.id(file.id())
                .priority(settings.priority)
                .tickNanos(settings.tickInterval.toNanos())
                .electionTicks(settings.electionTicks)
                .heartbeatTicks(settings.heartbeatTicks)
                .snapshotIntervalNanos(settings.snapshotInterval.toNanos())
                .checkpoints(settings.isOnDisk())
                // The framework's own commands are small, and must fit, too.
                .maxProposalBytes(Math.max(settings.maxEntryBytes, 4_096)
                        + replica.format().overheadBytes())
                .maxPendingBytes(settings.maxPendingBytes)
                .heapBytes(world.threads().heap().maxBytes())
                .clock(world.clock())
                .observer(observer)
                .storageObserver(settings.storageObserver, world.clock())
                .build();
    }

    /** Stops the node's threads. Waits for a {@link #run} in progress; a later one sees the stop and fails. */
    synchronized void closeAgents() throws Exception {
        if (agents != null) {
            agents.close();
        }
    }

    synchronized void closeLog() throws StorageException {
        if (log != null) {
            log.close();
        }
    }

    /** Lets another member use the state machine and its files, as soon as no thread hangs in it. */
    synchronized void releaseMachine() {
        if (usesMachine) {
            RaftNode ended = node.get();
            if (ended != null && ended.hasAbandonedStateMachine()) {
                CompletableFuture<?> filesReleased = stores.machine().filesReleased();
                machine.abandon(filesReleased);
                directory.keepLockedUntil(filesReleased);
            }
            machine.end();
        }
    }
}
