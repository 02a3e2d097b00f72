package dev.coracle.internal.hosts.replicas;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.assembly.member.ProcessWideServices;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.assembly.member.RaftNodeStarter;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.LogEntryToSkip;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.members.HostedMembershipProtocol;
import dev.coracle.internal.hosts.root.ReplicaPlacementCoordinator;
import dev.coracle.internal.management.membership.MembershipProtocol;
import dev.coracle.internal.requests.effects.MessageRecipientLookup;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.NonCoracleLeaderRequestForwarder;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.RequestTraceFactory;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.retry.SerializationWorkQueue;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.route.RemoteRequestRouter;
import dev.coracle.internal.requests.route.RequestClockAndTimeouts;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.Check;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Assembles and starts replicas, using the host's shared threads, storage and network. Thread-safe. */
public final class ReplicaFactory {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final MemberConfiguration<?, ?, ?> host;
    private final ProcessWideServices root;
    private final CommandVersionGate rootGate;
    private final MemberLifecycle rootLifecycle;
    private final RetryAndDeadlineScheduler timer;
    private final Clock clock;
    private final DeferredNetworkReference network;
    private final ReplicaPlacementCoordinator placement;
    private final HostWideReplicaStorage files;
    private final HeapGauge heap;
    private final World.Pools pools;
    private final HostResourceBudgets budgets;
    private final Consumer<RaftMemberComponents<?, ?, ?>> onReplicaStarted;

    /** The registry that tracks which other hosts are reachable. All group clients on this host share it. */
    private final MonitoredPeerRegistry peers;

    private final ApplyDeadlockGuard guard = new ApplyDeadlockGuard();

    /**
     * The callback dispatcher that is shared by all groups without dedicated threads. Sharing it lets one task complete
     * the futures of many groups.
     */
    private final CallbackDispatcher sharedCallbacks;

    /** The source of each replica's random number generator. Guarded by itself. */
    private final SplittableRandom random;

    /**
     * Creates a host's replica factory.
     *
     * @param host the host's settings, including the skipped entries of all groups
     */
    public ReplicaFactory(
            MemberConfiguration<?, ?, ?> host,
            RaftMemberComponents<?, ?, ?> rootGroup,
            MemberResources rootResources,
            DeferredNetworkReference network,
            ReplicaPlacementCoordinator placement,
            HostWideReplicaStorage files,
            HeapGauge heap,
            World.Pools pools,
            HostResourceBudgets budgets,
            Consumer<RaftMemberComponents<?, ?, ?>> onReplicaStarted) {
        this.host = host;
        this.network = network;
        this.placement = placement;
        this.files = files;
        this.heap = heap;
        this.pools = pools;
        this.budgets = budgets;
        this.onReplicaStarted = onReplicaStarted;
        root = rootGroup.context();
        rootGate = rootGroup.gate();
        rootLifecycle = rootResources.lifecycle;
        timer = rootResources.timer;
        clock = rootResources.timing.clock();
        random = new SplittableRandom(root.random().nextLong());
        // Give the shared callback dispatcher reserved threads instead of the pool that all groups use. Some of its
        // callbacks belong to groups that must never be delayed by other groups' state machines.
        World.Threads shared = pools.forGroup("callbacks", true);
        sharedCallbacks = newCallbacks(shared);
        peers = new MonitoredPeerRegistry(
                RequestClockAndTimeouts.of(
                        rootGroup.node(), timer, rootResources.timing, host.repeatLostQueries, shared.codecs()),
                network);
        guard.protect(rootGroup.callbacks());
    }

    private CallbackDispatcher newCallbacks(World.Threads threads) {
        return guard.protect(new CallbackDispatcher(threads, host.callbackExecutor));
    }

    /**
     * Creates the threads and queues of a group.
     *
     * @param type the group's type, or null if this host does not have it
     */
    GroupThreads threadsOf(String group, @Nullable GroupTypeSettings<?, ?, ?> type) {
        boolean reserved = type != null && type.ownApplier();
        if (type != null && type.isService()) {
            World.Threads own = pools.forGroup(group, reserved).reserved();
            return new GroupThreads(
                    own,
                    guard.protect(new CallbackDispatcher(own, null)),
                    new SerializationWorkQueue(own.codecs(), timer));
        }
        World.Threads threads = pools.forGroup(group, reserved);
        return new GroupThreads(
                threads,
                reserved ? newCallbacks(threads) : sharedCallbacks,
                new SerializationWorkQueue(threads.codecs(), timer));
    }

    /**
     * Logs a warning if the settings ask to skip a log entry of an unknown group. This is not an error, because a
     * joining host may learn of the group later.
     */
    void warnOfStraySkips(GroupCatalogueState state) {
        for (LogEntryToSkip entry : host.skippedEntries) {
            if (state.groups().values().stream().noneMatch(group -> group.clusterId() == entry.clusterId())) {
                LOG.warn(
                        "{}: {} names no group that this host has recorded; compare it with the error",
                        host.name("skipEntry"),
                        entry);
            }
        }
    }

    /**
     * Starts a replica without waiting for it. If the start fails, the returned replica's {@code lifecycle} is
     * stopping, and reports the failure as its stop reason.
     */
    <C, R extends @Nullable Object, S extends StateMachine<C, R>> StartedReplica start(
            GroupMetadata group,
            ReplicaMetadata placed,
            MemberConfiguration<C, R, S> settings,
            GroupThreads threads,
            MessageRecipientLookup recipients,
            BooleanSupplier inTransit) {
        settings.applied = pools.observe(
                new World.Replica(
                        group.name(),
                        group.id(),
                        group.clusterId(),
                        placed.memberId(),
                        placed.key(),
                        group.firstMembers()),
                settings.machine);
        files.shapes.attach(group.traits().type(), settings.machine);
        if (settings.deciding() != null) {
            SplittableRandom ids = newRandom();
            settings.firstUniqueId = new UUID(ids.nextLong(), ids.nextLong());
        }
        settings.mayHavePredecessor = settings.service != null
                && (ClusterIds.isRestored(clusterId()) || placement.catalogue().hasDeletedBefore(group));
        settings.budgets = budgets.forGroup(group.id());
        settings.skippedEntries = host.skippedEntries.stream()
                .filter(entry -> entry.clusterId() == group.clusterId())
                .toList();
        ReplicaStorage storage = new ReplicaStorage(files, group, placed, settings.applied);
        MemberResources resources =
                new MemberResources(settings, threads.threads(), clock, threads.callbacks(), group.name(), () -> {});
        MemberLifecycle lifecycle = resources.lifecycle;
        var unusedStop = lifecycle.stopped().thenAccept(this::stopHostIfOutdated);
        try {
            storage.schemaFile().check(settings);
            AtomicReference<@Nullable MembershipProtocol> assembled = new AtomicReference<>();
            HostToReplicaServiceProvider context = newContext(
                    group,
                    placed,
                    settings,
                    storage,
                    threads.queue(),
                    recipients,
                    () -> Objects.requireNonNull(assembled.get()));
            RaftMemberComponents<C, R, S> engine = new RaftMemberComponents<>(
                    settings, resources, new DeferredRaftNodeReference(placed.memberId(), lifecycle), context);
            HostedMembershipProtocol protocol = placement.protocol(group, engine, resources);
            assembled.set(protocol);
            guard.watch(engine.replica().tracker());
            if (IncomingReplicaCapacityGuard.isNeeded(group, placed, files)) {
                IncomingReplicaCapacityGuard arrival = new IncomingReplicaCapacityGuard(
                        placed, settings.hasWorkingDirectory(), lifecycle, heap, files);
                engine.replica().footprint().setListener(arrival);
                engine.transfers().reception().onStep(arrival::checkDisk);
            }
            // The application's groups share a memory budget for client sessions, and close sessions when it is
            // exceeded. Exempt built-in services such as the store, so that the application's groups cannot cause their
            // sessions to be closed.
            if (settings.service == null) {
                ByteBudget.Share share = budgets.openSessions();
                var unused = lifecycle.stopped().thenRun(share::close);
                engine.replica().onSessions(new ClientSessionEvictor(engine.node(), share, resources.timing)::onChange);
            }
            RaftNodeStarter nodeStart = engine.prepare();
            engine.replica()
                    .begin(
                            Membership.requiring(CompatibilityVersion.ofHosts(settings.isOnDisk())),
                            engine.observer()::onMembership);
            context.network()
                    .set(network.get()
                            .attach(
                                    group.id(),
                                    placed.memberId(),
                                    group.clusterId(),
                                    engine.transfers(),
                                    new ReplicaCallHandler(engine.calls(), engine.node(), threads.queue(), inTransit)));
            nodeStart.run(false);
            protocol.start();
            onReplicaStarted.accept(engine);
            return new StartedReplica(
                    lifecycle,
                    storage,
                    engine,
                    CompletableFuture.anyOf(nodeStart.restored(), lifecycle.stopped()),
                    CompletableFuture.anyOf(protocol.promoted(), lifecycle.stopped()));
        } catch (StartException | StorageException | RuntimeException | Error e) {
            lifecycle.fail(e.getCause() instanceof EffectStateHandler.MismatchException mismatch ? mismatch : e);
            return new StartedReplica(lifecycle, storage, null, lifecycle.stopped(), lifecycle.stopped());
        }
    }

    /**
     * Stops the whole host if one replica has lost entries that it had acknowledged. All replicas share one log on
     * disk, so the other replicas may have lost entries or votes too.
     */
    private void stopHostIfOutdated(StopReason reason) {
        if (reason.cause() instanceof Check.LostEntriesException lost && !lost.isLeadersLoss()) {
            rootLifecycle.fail(lost);
        }
    }

    private HostToReplicaServiceProvider newContext(
            GroupMetadata group,
            ReplicaMetadata placed,
            MemberConfiguration<?, ?, ?> settings,
            ReplicaStorage storage,
            SerializationWorkQueue queue,
            MessageRecipientLookup recipients,
            Supplier<MembershipProtocol> protocol) {
        GroupMemberIdentity hosts = root.identity();
        DeferredNetworkReference view = new DeferredNetworkReference();
        return new HostToReplicaServiceProvider(
                root,
                new GroupMemberIdentity(
                        Dialect.NATIVE,
                        group.clusterId(),
                        hosts.clusterName(),
                        ApplicationKindCompatibility.moreSpecific(
                                settings.kind, group.traits().kind()),
                        placed.memberId(),
                        hosts.incarnation()),
                new ProcessWideServices.DialectRules(
                        CoracleLogFormat.INSTANCE, placement.rules(group), NonCoracleLeaderRequestForwarder.NONE),
                protocol,
                newRandom(),
                storage,
                new ReplicaAddressBook(root.contacts(), group),
                view,
                ResultDecoder.in(queue, clock),
                new HostedGroupVersionRequirements(settings.version(), root.versions(), rootGate),
                recipients);
    }

    /** Creates a route from this host to a group's leader. */
    LeaderRequestRouter newRoute(
            ReplicaLifecycleManager lifecycle, DeferredRaftNodeReference rootNode, ClientSchema schema) {
        RequestRetryQueue parked = new RequestRetryQueue();
        return new RemoteRequestRouter(
                peers.sender,
                new LocalReplicaPreferringLeaderLocator(lifecycle, rootNode.id(), root.contacts(), peers, parked),
                parked,
                ResultDecoder.in(lifecycle.threads().queue(), clock),
                RemoteRequestRouter.Limit.NONE,
                schema);
    }

    /** Creates the components of this host's client for a group. */
    GroupClientDependencies newClient(
            ReplicaLifecycleManager lifecycle,
            MemberConfiguration<?, ?, ?> type,
            ClientSchema given,
            DeferredRaftNodeReference rootNode) {
        ClientSchema schema = given.accepting(SchemaChanges.parseIds(host.acceptCodecShape))
                .accepting(files.shapes.accepted(lifecycle.type()));
        // Commands pass through the local replica without a comparison with the leader.
        String refusal = schema.refusal(files.shapes.served(lifecycle.type()));
        if (refusal != null) {
            throw new IllegalArgumentException("type: it differs from this host's declaration; " + refusal);
        }
        LeaderRequestRouter route = newRoute(lifecycle, rootNode, schema);
        return new GroupClientDependencies(
                new PendingRequestTracker(
                        new HostRequestRouteProvider(route, lifecycle, rootNode),
                        Math.max(type.maxPendingBytes, host.maxPendingBytes),
                        host.budgets.openPending(type.maxEntryBytes + PendingRequestTracker.REQUEST_OVERHEAD_BYTES),
                        host.requestTimeout,
                        new RequestTraceFactory(type.requestObserverOr(host.requestObserver), lifecycle.name())),
                CommandVersionGate.ofClient(route, () -> 0),
                newRandom().nextLong());
    }

    /** Returns the ID of the cluster that the hosts form, as opposed to the cluster ID of an individual group. */
    long clusterId() {
        return root.identity().clusterId();
    }

    CompatibilityVersion required() {
        return rootGate.required();
    }

    private SplittableRandom newRandom() {
        synchronized (random) {
            return random.split();
        }
    }
}
