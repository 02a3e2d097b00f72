package dev.coracle.internal.hosts.replicas;

import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.effects.leader.Recipients;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.hosts.members.HostedMembership;
import dev.coracle.internal.hosts.root.Placement;
import dev.coracle.internal.local.Endpoint;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.member.GroupContext;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.member.MemberResources;
import dev.coracle.internal.member.NodeStart;
import dev.coracle.internal.membership.MembershipProtocol;
import dev.coracle.internal.request.ApplicationQueue;
import dev.coracle.internal.request.ForeignLeaders;
import dev.coracle.internal.request.ParkedAttempts;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.request.RequestTraces;
import dev.coracle.internal.request.ResultDecoder;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.route.Peers;
import dev.coracle.internal.route.RemoteRoute;
import dev.coracle.internal.route.Sender;
import dev.coracle.internal.settings.EntryName;
import dev.coracle.internal.settings.HostBudgets;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.internal.settings.Version;
import dev.coracle.internal.state.Membership;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.node.Clock;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.ByteBudget;
import dev.coracle.raft.Check;
import java.util.Objects;
import java.util.SplittableRandom;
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
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final Settings<?, ?, ?> host;
    private final GroupContext root;
    private final VersionGate rootGate;
    private final Lifecycle rootLifecycle;
    private final RequestTimer timer;
    private final Clock clock;
    private final Endpoint network;
    private final Placement placement;
    private final HostFiles files;
    private final HeapGauge heap;
    private final World.Pools pools;
    private final HostBudgets budgets;
    private final Consumer<GroupEngine<?, ?, ?>> onReplicaStarted;

    /** The other hosts, shared by this host's clients for all groups. */
    private final Peers peers;

    private final ApplyGuard guard = new ApplyGuard();

    /**
     * The dispatcher for all groups that have no threads of their own, so that one task can complete the futures of
     * many groups.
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
            Settings<?, ?, ?> host,
            GroupEngine<?, ?, ?> rootGroup,
            MemberResources rootResources,
            Endpoint network,
            Placement placement,
            HostFiles files,
            HeapGauge heap,
            World.Pools pools,
            HostBudgets budgets,
            Consumer<GroupEngine<?, ?, ?>> onReplicaStarted) {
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
        // Use reserved threads, since these also serve groups that must not wait for the state machine pool.
        World.Threads shared = pools.forGroup("callbacks", true);
        sharedCallbacks = newCallbacks(shared);
        peers = new Peers(
                Sender.of(rootGroup.node(), timer, rootResources.timing, host.repeatLostQueries, shared.codecs()),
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
    GroupThreads threadsOf(String group, @Nullable TypeSettings<?, ?, ?> type) {
        boolean reserved = type != null && type.ownApplier();
        if (type != null && type.isService()) {
            World.Threads own = pools.forGroup(group, reserved).reserved();
            return new GroupThreads(
                    own, guard.protect(new CallbackDispatcher(own, null)), new ApplicationQueue(own.codecs(), timer));
        }
        World.Threads threads = pools.forGroup(group, reserved);
        return new GroupThreads(
                threads,
                reserved ? newCallbacks(threads) : sharedCallbacks,
                new ApplicationQueue(threads.codecs(), timer));
    }

    /**
     * Logs a warning for each skipped entry whose group is not in the catalogue. A joining host may still learn of the
     * group later.
     */
    void warnOfStraySkips(CatalogueState state) {
        for (EntryName entry : host.skippedEntries) {
            if (state.groups().values().stream().noneMatch(row -> row.clusterId() == entry.clusterId())) {
                LOG.warn(
                        "{}: {} names no group that this host has recorded; compare it with the error",
                        host.name("skipEntry"),
                        entry);
            }
        }
    }

    /**
     * Starts a replica without waiting for it. If the start fails, the result's lifecycle is stopping and has the
     * reason.
     */
    <C, R extends @Nullable Object, S extends StateMachine<C, R>> StartedReplica start(
            GroupRow row,
            ReplicaRow placed,
            Settings<C, R, S> settings,
            GroupThreads threads,
            Recipients recipients,
            BooleanSupplier inTransit) {
        settings.applied = pools.observe(
                new World.Replica(
                        row.name(), row.id(), row.clusterId(), placed.memberId(), placed.key(), row.firstMembers()),
                settings.machine);
        settings.budgets = budgets.forGroup(row.id());
        settings.skippedEntries = host.skippedEntries.stream()
                .filter(entry -> entry.clusterId() == row.clusterId())
                .toList();
        ReplicaStorage storage = new ReplicaStorage(files, row, placed, settings.applied);
        MemberResources resources =
                new MemberResources(settings, threads.threads(), clock, threads.callbacks(), row.name(), () -> {});
        Lifecycle lifecycle = resources.lifecycle;
        var unusedStop = lifecycle.stopped().thenAccept(this::stopHostIfOutdated);
        try {
            AtomicReference<@Nullable MembershipProtocol> assembled = new AtomicReference<>();
            ReplicaContext context = newContext(
                    row,
                    placed,
                    settings,
                    storage,
                    threads.queue(),
                    recipients,
                    () -> Objects.requireNonNull(assembled.get()));
            GroupEngine<C, R, S> engine =
                    new GroupEngine<>(settings, resources, new NodeSlot(placed.memberId(), lifecycle), context);
            HostedMembership protocol = placement.protocol(row, engine, resources);
            assembled.set(protocol);
            guard.watch(engine.replica().tracker());
            if (ArrivalGuard.isNeeded(row, placed, files)) {
                ArrivalGuard arrival = new ArrivalGuard(placed, settings.isOnDisk(), lifecycle, heap, files);
                engine.replica().footprint().setListener(arrival);
                engine.transfers().reception().onStep(arrival::checkDisk);
            }
            // Exempt services such as the store, which must not lose their sessions to the application's groups.
            if (settings.service == null) {
                ByteBudget.Share share = budgets.openSessions();
                var unused = lifecycle.stopped().thenRun(share::close);
                engine.replica().onSessions(new SessionTrimmer(engine.node(), share, resources.timing)::onChange);
            }
            NodeStart nodeStart = engine.prepare();
            engine.replica()
                    .begin(Membership.requiring(Version.ofHosts(settings.isOnDisk())), engine.observer()::onMembership);
            context.network()
                    .set(network.get()
                            .attach(
                                    row.id(),
                                    placed.memberId(),
                                    row.clusterId(),
                                    engine.transfers(),
                                    new ReplicaCalls(engine.calls(), engine.node(), threads.queue(), inTransit)));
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
            lifecycle.fail(e);
            return new StartedReplica(lifecycle, storage, null, lifecycle.stopped(), lifecycle.stopped());
        }
    }

    /**
     * Stops the whole host if a replica has lost acknowledged entries. All replicas share one journal, so the others
     * may have lost their votes.
     */
    private void stopHostIfOutdated(StopReason reason) {
        if (reason.cause() instanceof Check.LostEntriesException lost && !lost.isLeadersLoss()) {
            rootLifecycle.fail(lost);
        }
    }

    private ReplicaContext newContext(
            GroupRow row,
            ReplicaRow placed,
            Settings<?, ?, ?> settings,
            ReplicaStorage storage,
            ApplicationQueue queue,
            Recipients recipients,
            Supplier<MembershipProtocol> protocol) {
        GroupIdentity hosts = root.identity();
        Endpoint view = new Endpoint();
        return new ReplicaContext(
                root,
                new GroupIdentity(
                        Dialect.NATIVE,
                        row.clusterId(),
                        hosts.clusterName(),
                        Kinds.moreSpecific(settings.kind, row.traits().kind()),
                        placed.memberId(),
                        hosts.incarnation()),
                new GroupContext.DialectRules(NativeFormat.INSTANCE, placement.rules(row), ForeignLeaders.NONE),
                protocol,
                newRandom(),
                storage,
                new ReplicaContacts(root.contacts(), row),
                view,
                ResultDecoder.in(queue, clock),
                new ReplicaVersions(settings.version(), root.versions(), rootGate),
                recipients);
    }

    /** Creates a route from this host to a group's leader. */
    Route newRoute(ReplicaSlot slot, NodeSlot rootNode) {
        ParkedAttempts parked = new ParkedAttempts();
        return new RemoteRoute(
                peers.sender,
                new OwnLocator(slot, rootNode.id(), root.contacts(), peers, parked),
                parked,
                ResultDecoder.in(slot.threads().queue(), clock),
                RemoteRoute.Limit.NONE);
    }

    /** Creates the components of this host's client for a group. */
    LocalClient newClient(ReplicaSlot slot, Settings<?, ?, ?> type, NodeSlot rootNode) {
        Route route = newRoute(slot, rootNode);
        return new LocalClient(
                new PendingRequests(
                        new OwnOrigin(route, slot, rootNode),
                        Math.max(type.maxPendingBytes, host.maxPendingBytes),
                        host.budgets.openPending(type.maxEntryBytes + PendingRequests.REQUEST_OVERHEAD_BYTES),
                        host.requestTimeout,
                        new RequestTraces(type.requestObserverOr(host.requestObserver), slot.name())),
                VersionGate.ofClient(route, () -> 0),
                newRandom().nextLong());
    }

    /** Returns the ID of the cluster of hosts. */
    long clusterId() {
        return root.identity().clusterId();
    }

    /** Returns whether the cluster of hosts requires at least the given version. */
    boolean requires(Version version) {
        return root.versions().required().covers(version);
    }

    private SplittableRandom newRandom() {
        synchronized (random) {
            return random.split();
        }
    }
}
