package dev.coracle.internal.hosts;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.assembly.process.MultiGroupStartupHooks;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.admin.GroupAdminOperations;
import dev.coracle.internal.hosts.backup.ConsistentBackupSender;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.replicas.HeapGauge;
import dev.coracle.internal.hosts.replicas.HostHealth;
import dev.coracle.internal.hosts.replicas.HostResourceBudgets;
import dev.coracle.internal.hosts.replicas.HostWideReplicaStorage;
import dev.coracle.internal.hosts.replicas.HostZoneAndCapacityReporter;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaFactory;
import dev.coracle.internal.hosts.replicas.ReplicaStatusCollector;
import dev.coracle.internal.hosts.replicas.ReplicaStatusSample;
import dev.coracle.internal.hosts.root.ReplacementHostReadinessGate;
import dev.coracle.internal.hosts.root.ReplicaPlacementCoordinator;
import dev.coracle.internal.hosts.root.ReplicaReportCollector;
import dev.coracle.internal.hosts.root.RootGroupMembershipPolicy;
import dev.coracle.internal.management.backup.BackupSender;
import dev.coracle.internal.management.status.HostedGroupsStatus;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.local.MemberStores;
import dev.coracle.internal.requests.retry.MembershipChangePolicy;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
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
final class MultiGroupHostComponents implements MultiGroupStartupHooks {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final MemberConfiguration<?, ?, ?> settings;
    private final World world;
    private final ValidatedGroupDeclarations declared;
    private final GroupCatalogue catalogue;
    private final HostResourceBudgets budgets;
    private final Consumer<RaftMemberComponents<?, ?, ?>> onReplicaStarted;
    private final HostStorage storage;
    private final World.Pools pools;

    /** Completes once this host has first adjusted its replicas to match the cluster's catalogue of groups. */
    private final CompletableFuture<VoidResult> following = new CompletableFuture<>();

    /** The host's parts, or null until the root group is assembled. */
    private volatile @Nullable Parts parts;

    /**
     * The components of a host that are created when its root group is assembled.
     *
     * @param joins whether the host was not yet a member of the cluster when it started
     */
    record Parts(
            RaftMemberComponents<?, ?, ?> root,
            MemberResources resources,
            DeferredNetworkReference network,
            ReplicaPlacementCoordinator placement,
            LocalReplicaRegistry replicas,
            ReplicaStatusCollector reports,
            ReplicaReportCollector reportCollector,
            HostHealth health,
            ConsistentBackupSender cuts,
            GroupAdminOperations admin,
            boolean joins) {}

    MultiGroupHostComponents(
            MemberConfiguration<?, ?, ?> settings,
            World world,
            ValidatedGroupDeclarations declared,
            GroupCatalogue catalogue,
            HostResourceBudgets budgets,
            Consumer<RaftMemberComponents<?, ?, ?>> onReplicaStarted) {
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
     * Stops the host after a task in a thread pool has thrown. The log's background task wraps a checked
     * {@link StorageException} in an {@code IllegalStateException}. This method unwraps it, so that the storage failure
     * is reported as the cause.
     */
    private void onPoolFailure(Throwable thrown) {
        Throwable cause =
                thrown instanceof IllegalStateException && thrown.getCause() instanceof StorageException failed
                        ? failed
                        : thrown;
        parts().resources().lifecycle.fail(cause);
    }

    /**
     * Returns the runtime environment for the root group. It has the host's clock, disk and network, but the root
     * group's own threads.
     */
    World rootWorld() {
        return new World(world.clock(), world.disk(), world.random(), pools.forGroup("root", true), world.networks());
    }

    Parts parts() {
        return Objects.requireNonNull(parts);
    }

    CompletableFuture<VoidResult> following() {
        return following;
    }

    @Override
    public MemberStores rootStores(StateMachine<?, ?> machine) {
        return MemberStores.ofStreams(storage.snapshots(HostStorage.ROOT), machine, () -> {
            LogStore log = storage.openLog(HostStorage.ROOT);
            pools.start(log, parts().network().get()::flush);
            return log;
        });
    }

    @Override
    public MembershipChangePolicy leaderRules() {
        return new RootGroupMembershipPolicy(catalogue, () -> parts().placement());
    }

    @Override
    // The cast is safe, because the root group's state machine is always a GroupCatalogue.
    @SuppressWarnings("unchecked")
    public void assemble(
            RaftMemberComponents<?, ?, ?> root,
            MemberResources resources,
            DataDirectory directory,
            DeferredNetworkReference network)
            throws StartException, StorageException {
        HostWideReplicaStorage files = new HostWideReplicaStorage(
                world.disk(), directory, storage, declared.checkShapes(world.disk(), directory));
        HeapGauge heap = new HeapGauge(world.threads());
        HostZoneAndCapacityReporter profile = new HostZoneAndCapacityReporter(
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
        ReplicaStatusCollector reports = new ReplicaStatusCollector(resources.timer, world.clock());
        ReplicaReportCollector reportCollector = new ReplicaReportCollector(
                root.node().id(),
                deadlineNanos -> reports.ask(parts().replicas().own(), deadlineNanos)
                        .thenApply(samples -> samples.stream()
                                .map(ReplicaStatusSample::report)
                                .toList()),
                root.context().contacts(),
                root.context().caller(),
                resources.timing);
        ReplicaPlacementCoordinator placement = new ReplicaPlacementCoordinator(
                catalogue,
                (RaftMemberComponents<GroupCatalogueCommand, String, ?>) root,
                resources,
                replicaCounts,
                !(settings.zone + settings.leaderZone).isEmpty(),
                profile::get,
                profile::refineSizes,
                reportCollector);
        ReplicaFactory factory = new ReplicaFactory(
                settings, root, resources, network, placement, files, heap, pools, budgets, onReplicaStarted);
        LocalReplicaRegistry replicas =
                new LocalReplicaRegistry(root.node(), factory, files, declared, placement.editor(), placement::report);
        ReplacementHostReadinessGate readinessGate = new ReplacementHostReadinessGate(
                settings.replaces,
                root.replica()::membership,
                placement,
                reportCollector,
                directory,
                resources,
                settings.startTimeoutNanos());
        // Wait for the root group's log to be replayed, because this host does not know until then which hosts were
        // lost. Then start checking whether their replicas have been replaced.
        var unused = following.thenRun(() -> resources.worker.execute(readinessGate::watch));
        HostHealth health = new HostHealth(
                root.node().id(),
                catalogue::state,
                readinessGate,
                placement,
                replicas,
                reports,
                reportCollector,
                resources.timing,
                settings.startTimeoutNanos());
        ClusterIdentityFile file = directory.member();
        parts = new Parts(
                root,
                resources,
                network,
                placement,
                replicas,
                reports,
                reportCollector,
                health,
                new ConsistentBackupSender(
                        replicas::cutSource, placement.editor().hold(), resources.timing, resources.backupWorker),
                GroupAdminOperations.of(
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
                file.state() != ClusterIdentityFile.State.MEMBER && !file.isFirstMember());
    }

    @Override
    public void addRpcs(RpcTable table, BackupSender backups) {
        Parts host = parts();
        DeferredRaftNodeReference node = host.root().node();

        new ReplicaManagementRpcHandler(
                        catalogue::state,
                        node,
                        host.root().view(),
                        host.replicas(),
                        host.reports(),
                        host.placement().balancer(),
                        world.clock())
                .addTo(table);
        new GroupAdminCallHandler(host.admin(), world.clock()).addTo(table);
        new PlacementCallHandler(
                        host.placement().mover(),
                        host.placement().requests(),
                        host.placement().survey())
                .addTo(table);
        new GroupBackupCallHandler(node, catalogue, host.cuts(), world.clock()).addTo(table);
    }

    @Override
    public void onMembership(Membership current) {
        catalogue.follow(current.configuration());
        if (current.table().required().covers(CompatibilityVersion.LEVEL_11)) {
            parts().replicas().onHostsRaised();
        }
    }

    @Override
    public void onNodeStarted() {
        parts().placement().start(this::follow);
        parts().health().watchStart(parts().root().status(), parts().resources().worker);
    }

    /**
     * Starts and stops this host's replicas to match the cluster's catalog of groups. If the catalog contradicts the
     * groups that the application has declared, stops the host instead. The host could otherwise route keys to the
     * wrong shards.
     */
    private void follow(GroupCatalogueState state) {
        MemberLifecycle lifecycle = parts().resources().lifecycle;
        String conflict = declared.conflict(state);
        if (conflict != null) {
            lifecycle.stop(new StopReason(
                    StopReason.Kind.FAILED, conflict, new StartException(StartException.Kind.CONTRADICTION, conflict)));
            return;
        }
        try {
            parts().replicas().follow(state);
            parts().admin().gaps().onState(state);
            following.complete(VoidResult.DONE);
        } catch (StorageException e) {
            lifecycle.fail(e);
        }
    }

    @Override
    public HostedGroupsStatus groups() {
        return parts().health();
    }

    @Override
    public void stopGroups() {
        try {
            StopReason reason =
                    Objects.requireNonNull(parts().resources().lifecycle.stopReason());
            BlockingWaitUtils.uninterruptibly(
                    world.threads(),
                    parts().replicas()
                            .close(new StopReason(
                                    StopReason.Kind.CLOSED, "its host has stopped: " + reason.text(), reason.cause())));
        } finally {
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
