package dev.coracle.internal.hosts;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.backup.BackupSender;
import dev.coracle.internal.backup.CutSender;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.hosts.admin.GroupAdmin;
import dev.coracle.internal.hosts.replicas.GroupReports;
import dev.coracle.internal.hosts.replicas.HeapGauge;
import dev.coracle.internal.hosts.replicas.HostFiles;
import dev.coracle.internal.hosts.replicas.HostHealth;
import dev.coracle.internal.hosts.replicas.OwnProfile;
import dev.coracle.internal.hosts.replicas.ReplicaFactory;
import dev.coracle.internal.hosts.replicas.ReplicaSample;
import dev.coracle.internal.hosts.replicas.ReplicaSet;
import dev.coracle.internal.hosts.root.MissingCopies;
import dev.coracle.internal.hosts.root.Placement;
import dev.coracle.internal.hosts.root.ReplicaSurvey;
import dev.coracle.internal.hosts.root.RootRules;
import dev.coracle.internal.local.Endpoint;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.local.Stores;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.member.MemberResources;
import dev.coracle.internal.process.Hosting;
import dev.coracle.internal.request.LeaderRules;
import dev.coracle.internal.settings.HostBudgets;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.status.HostedGroups;
import dev.coracle.internal.world.Waits;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.wal.WalOptions;
import dev.coracle.wal.shared.HostStorage;
import dev.coracle.wal.shared.SharedLogOptions;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles the parts of a host other than its root group: the thread pools, the shared log and the replicas. Also
 * stops them in order.
 */
final class GroupHosting implements Hosting {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final Settings<?, ?, ?> settings;
    private final World world;
    private final DeclaredGroups declared;
    private final Catalogue catalogue;
    private final HostBudgets budgets;
    private final Consumer<GroupEngine<?, ?, ?>> onReplicaStarted;
    private final HostStorage storage;
    private final World.Pools pools;

    /** Completes once the replicas have been updated from the catalogue for the first time. */
    private final CompletableFuture<Done> following = new CompletableFuture<>();

    /** The host's parts, or null until the root group is assembled. */
    private volatile @Nullable Parts parts;

    /**
     * The parts of a host that are assembled together with its root group.
     *
     * @param joins whether the host was not yet a member when it started
     */
    record Parts(
            GroupEngine<?, ?, ?> root,
            MemberResources resources,
            Endpoint network,
            Placement placement,
            ReplicaSet replicas,
            GroupReports reports,
            HostHealth health,

            BackupSender backups,
            CutSender cuts,
            GroupAdmin admin,
            boolean joins) {}

    GroupHosting(
            Settings<?, ?, ?> settings,
            World world,
            DeclaredGroups declared,
            Catalogue catalogue,
            HostBudgets budgets,
            Consumer<GroupEngine<?, ?, ?>> onReplicaStarted) {
        this.settings = settings;
        this.world = world;
        this.declared = declared;
        this.catalogue = catalogue;
        this.budgets = budgets;
        this.onReplicaStarted = onReplicaStarted;
        Path path = Objects.requireNonNull(settings.dataDirectory);
        WalOptions journal = WalOptions.DEFAULTS
                .withSegmentBytes(settings.segmentBytes)
                .withObserver(settings.storageObserver, world.clock());
        pools = world.threads().share(String.valueOf(path.getFileName()), world.clock(), this::onPoolFailure);
        storage = new HostStorage(
                world.disk(),
                path,
                SharedLogOptions.of(journal, world.threads().heap().maxBytes()),
                pools.diskHelpers());
    }

    /**
     * Stops the host after a failure in a thread pool. Unwraps a {@link StorageException}, which the log's housekeeping
     * has to wrap because it is checked.
     */
    private void onPoolFailure(Throwable thrown) {
        Throwable cause =
                thrown instanceof IllegalStateException && thrown.getCause() instanceof StorageException failed
                        ? failed
                        : thrown;
        parts().resources().lifecycle.fail(cause);
    }

    /** Returns a copy of the world that uses the root group's threads. */
    World rootWorld() {
        return new World(world.clock(), world.disk(), world.random(), pools.forGroup("root", true), world.networks());
    }

    Parts parts() {
        return Objects.requireNonNull(parts);
    }

    CompletableFuture<Done> following() {
        return following;
    }

    @Override
    public Stores rootStores(StateMachine<?, ?> machine) {
        return Stores.ofStreams(storage.snapshots(HostStorage.ROOT), machine, () -> {
            LogStore log = storage.openLog(HostStorage.ROOT);
            pools.start(log, parts().network().get()::flush);
            return log;
        });
    }

    @Override
    public LeaderRules leaderRules() {
        return new RootRules(catalogue, () -> parts().placement());
    }

    @Override
    @SuppressWarnings("unchecked") // The root group runs the catalogue.
    public void assemble(
            GroupEngine<?, ?, ?> root, MemberResources resources, DataDirectory directory, Endpoint network)
            throws StartException, StorageException {
        HostFiles files =
                new HostFiles(world.disk(), directory, storage, declared.checkShapes(world.disk(), directory));
        HeapGauge heap = new HeapGauge(world.threads());
        OwnProfile profile = new OwnProfile(
                root.node().id(),
                settings.zone,
                settings.leaderZone,
                declared.replicas(),
                declared.entries(),
                () -> parts().replicas().own(),
                files,
                heap,
                root.context().storage()::awaitsVote);
        Map<String, Integer> replicaCounts = new TreeMap<>(declared.replicas());
        replicaCounts.values().removeIf(count -> count == 0);
        GroupReports reports = new GroupReports(resources.timer, world.clock());
        ReplicaSurvey survey = new ReplicaSurvey(
                root.node().id(),
                deadlineNanos -> reports.ask(parts().replicas().own(), deadlineNanos)
                        .thenApply(samples ->
                                samples.stream().map(ReplicaSample::report).toList()),
                root.context().contacts(),
                root.context().caller(),
                resources.timing);
        Placement placement = new Placement(
                catalogue,
                (GroupEngine<CatalogueCommand, String, ?>) root,
                resources,
                replicaCounts,
                !(settings.zone + settings.leaderZone).isEmpty(),
                profile::get,
                profile::refineSizes,
                survey);
        ReplicaFactory factory = new ReplicaFactory(
                settings, root, resources, network, placement, files, heap, pools, budgets, onReplicaStarted);
        ReplicaSet replicas =
                new ReplicaSet(root.node(), factory, files, declared, placement.editor(), placement::report);
        MissingCopies copies = new MissingCopies(
                settings.replaces,
                root.replica()::membership,
                placement,
                survey,
                directory,
                resources,
                settings.startTimeoutNanos());
        // Wait until the root group's log is replayed, since only that shows which hosts were lost.
        var unused = following.thenRun(() -> resources.worker.execute(copies::watch));
        HostHealth health = new HostHealth(
                root.node().id(),
                catalogue::state,
                copies,
                placement,
                replicas,
                reports,
                survey,
                resources.timing,
                settings.startTimeoutNanos());
        ClusterFile file = directory.member();
        parts = new Parts(
                root,
                resources,
                network,
                placement,
                replicas,
                reports,
                health,
                new BackupSender(root.backups(), world.clock(), resources.backupWorker),
                new CutSender(replicas::cutSource, placement.editor().hold(), resources.timing, resources.backupWorker),
                GroupAdmin.of(
                        root.node(),
                        file.clusterId(),
                        placement.editor(),
                        replicas,
                        declared,
                        files,
                        resources.backupWorker,
                        root.context().contacts(),
                        root.context().caller(),
                        root.context().random().nextLong()),
                file.state() != ClusterFile.State.MEMBER && !file.isFirstMember());
    }

    @Override
    public CallHandler calls(CallHandler root) {
        Parts host = parts();
        NodeSlot node = host.root().node();
        CallTable table = new CallTable(root);
        new HostCalls(
                        catalogue::state,
                        node,
                        host.root().view(),
                        host.replicas(),
                        host.reports(),
                        host.placement().balancer(),
                        world.clock())
                .addTo(table);
        new AdminCalls(node.id(), host.admin(), world.clock()).addTo(table);
        new PlacementCalls(
                        host.placement().mover(),
                        host.placement().requests(),
                        host.placement().survey())
                .addTo(table);
        new GroupBackups(node, catalogue, host.replicas(), host.backups(), host.cuts(), world.clock()).addTo(table);
        return table;
    }

    @Override
    public void onMembership(Membership current) {
        catalogue.follow(current.configuration());
    }

    @Override
    public void onNodeStarted() {
        parts().placement().start(this::follow);
        parts().health().watchStart(parts().root().status(), parts().resources().worker);
    }

    /**
     * Updates the replicas to a catalogue state. Stops the host instead if the state contradicts a declaration, since
     * keys would be routed to the wrong shards.
     */
    private void follow(CatalogueState state) {
        Lifecycle lifecycle = parts().resources().lifecycle;
        String conflict = declared.conflict(state);
        if (conflict != null) {
            lifecycle.stop(new StopReason(
                    StopReason.Kind.FAILED, conflict, new StartException(StartException.Kind.CONTRADICTION, conflict)));
            return;
        }
        try {
            parts().replicas().follow(state);
            parts().admin().gaps().onState(state);
            following.complete(Done.DONE);
        } catch (StorageException e) {
            lifecycle.fail(e);
        }
    }

    @Override
    public HostedGroups groups() {
        return parts().health();
    }

    @Override
    public void stopGroups() {
        try {
            StopReason reason =
                    Objects.requireNonNull(parts().resources().lifecycle.stopReason());
            Waits.uninterruptibly(
                    world.threads(),
                    parts().replicas()
                            .close(new StopReason(
                                    StopReason.Kind.CLOSED, "its host has stopped: " + reason.text(), reason.cause())));
        } finally {
            parts().backups().close();
            parts().cuts().close();
            pools.close();
        }
    }

    @Override
    public void closeFiles() {
        pools.close();
        try {
            storage.close();
        } catch (StorageException e) {
            LOG.warn("while stopping: {}", e.getMessage());
        }
    }
}
