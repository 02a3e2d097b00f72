package dev.coracle.internal.member;

import dev.coracle.RequestObserver;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.WarningSource;
import dev.coracle.World;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.application.GuardedWarnings;
import dev.coracle.internal.application.MachineUse;
import dev.coracle.internal.backup.BackupSource;
import dev.coracle.internal.backup.CutSource;
import dev.coracle.internal.backup.RequiringSource;
import dev.coracle.internal.backup.SnapshotTaker;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.checkpoint.DiskMachine;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.command.QueryRunner;
import dev.coracle.internal.effects.leader.ChangeCheck;
import dev.coracle.internal.effects.state.EffectRules;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.local.PendingJoiners;
import dev.coracle.internal.local.Stores;
import dev.coracle.internal.membership.Departure;
import dev.coracle.internal.membership.Leadership;
import dev.coracle.internal.membership.Promotion;
import dev.coracle.internal.read.Reads;
import dev.coracle.internal.request.MemberRoute;
import dev.coracle.internal.request.ParkedAttempts;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.request.RequestTraces;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.route.LocalCaller;
import dev.coracle.internal.route.MemberLocator;
import dev.coracle.internal.route.Peers;
import dev.coracle.internal.route.RemoteRoute;
import dev.coracle.internal.route.Sender;
import dev.coracle.internal.settings.EntryName;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.internal.state.Replica;
import dev.coracle.internal.status.ActivityCounters;
import dev.coracle.internal.status.LocalStatus;
import dev.coracle.internal.status.ReportCollector;
import dev.coracle.internal.status.TransferTracker;
import dev.coracle.internal.verify.LocalDigest;
import dev.coracle.internal.verify.Verifier;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.internal.world.Waits;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StorageException;
import dev.coracle.transport.grpc.CallHandler;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assembles and stops one member of a group. This class passes each component its collaborators, so no component
 * references the engine. To start the member, its process calls {@link #prepare}, gives the {@link #replica} its
 * initial membership, and runs the {@link NodeStart}.
 */
public final class GroupEngine<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final Settings<C, R, S> settings;
    private final MemberResources resources;
    private final NodeSlot node;
    private final GroupContext context;

    private final MachineUse<C, R> machine;
    private final Stores stores;
    private final TransferTracker transfers;
    private final Replica<C, R> replica;
    private final MemberView view;
    private final PendingJoiners joiners;

    private final MemberRoute route;
    private final PendingRequests requests;
    private final VersionGate gate;
    private final EffectRules<C, R> rules;
    private final GroupEffects effects;
    private final CommandSender<C, R> commands;
    private final QueryRunner<C, R> queries;
    private final Reads<S> reads;

    private final Leadership leadership;
    private final Departure departure;
    private final LocalStatus status;
    private final ReportCollector reports;
    private final SnapshotTaker snapshots;
    private final BackupSource backups;
    private final LocalDigest digest;

    private final GroupCalls calls;
    private final GroupObserver observer;

    /** The route for queries, which are retried more cautiously than the tasks on {@link #route}. */
    private final Route queryRoute;

    /**
     * The context for leader tasks, created at its first use. A race is harmless, because all threads would create
     * equal instances.
     */
    private volatile @Nullable TaskContext taskContext;

    /** Reads the log for backups. Set by {@link #prepare}. */
    private volatile CutSource.@Nullable Log log;

    /** Opens the snapshots and assembles the components. Nothing runs yet. */
    public GroupEngine(Settings<C, R, S> settings, MemberResources resources, NodeSlot node, GroupContext context)
            throws StorageException {
        this.settings = settings;
        this.resources = resources;
        this.node = node;
        this.context = context;
        Lifecycle lifecycle = resources.lifecycle;
        World.Threads threads = resources.threads;
        World.Worker worker = resources.worker;
        RequestTimer timer = resources.timer;
        Timing timing = resources.timing;
        GroupContacts contacts = context.contacts();
        ActivityCounters counters = new ActivityCounters();

        machine = new MachineUse<>(settings.machine, settings.applied);
        DiskPeers others = new DiskPeers(node, context.versions(), this::reports, timing);
        DiskMachine.Surroundings surroundings = new DiskMachine.Surroundings(
                lifecycle::fail, resources.backupWorker, timing.electionNanos(), others, resources.log);
        stores = context.storage().open(machine, surroundings);
        transfers = new TransferTracker(stores.streams());
        rules = new EffectRules<>(settings, context.storage().agreements());
        replica = newReplica(context.dialect().format());
        view = new MemberView(node, replica, contacts);
        joiners = new PendingJoiners(contacts);

        route = new MemberRoute(
                node,
                this::taskContext,
                context.dialect().foreignLeaders(),
                timer,
                timing,
                threads.codecs(),
                context.results());
        requests = new PendingRequests(
                new MemberOrigin(route, resources.callbacks, node, view, counters, !settings.group.isEmpty()),
                settings.maxPendingBytes,
                settings.budgets.openPending(settings.maxEntryBytes + PendingRequests.REQUEST_OVERHEAD_BYTES),
                settings.requestTimeout,
                settings.isHost() ? RequestTraces.NONE : new RequestTraces(settings.requestObserver, settings.group));
        gate = VersionGate.ofMember(route, context.versionRaise(), context.versions());
        effects = new GroupEffects(
                settings,
                rules,
                replica::membership,
                replica.tracker(),
                resources,
                node,
                context,
                view,
                gate,
                this::taskContext);
        commands = newCommands();
        queries = new QueryRunner<>(settings.machine, settings.commands, route, node, timing.electionNanos());
        reads = new Reads<>(settings.machine, node, requests, view, context.caller(), timer, timing);

        leadership = new Leadership(node, replica, this::taskContext, resources.log, timing);
        departure = new Departure(node.id(), context.storage(), lifecycle, route, worker, timer, timing);
        status = newStatus(counters);
        reports = new ReportCollector(status, context.caller(), worker, timer, timing);
        snapshots = new SnapshotTaker(
                this::taskContext, view::members, route, settings.requestTimeout, timing.electionNanos());
        backups = new BackupSource(
                snapshots,
                snapshot -> RequiringSource.of(
                        stores.openSnapshot(snapshot), context.versions().required(), replica.required()),
                context.identity(),
                contacts::ownAddress,
                timing.clock(),
                resources.backupWorker);
        digest = new LocalDigest(
                node.id(),
                resources.log,
                replica::pinDigest,
                replica.pinPermit(),
                replica::membership,
                replica.tracker(),
                threads.worker("coracle-verify-" + Long.toUnsignedString(node.id())),
                timing);
        replica.onMark(digest::onMark);

        TaskHandler<C, R> tasks = new TaskHandler<>(
                settings,
                replica.format(),
                node,
                this::taskContext,
                route,
                gate,
                queries,
                effects.<C, R>decisions(),
                effects.intake,
                effects.control());
        calls = new GroupCalls(
                context.identity(),
                node,
                view,
                tasks,
                status,
                snapshots,
                digest,
                effects.clocks,
                effects.changes,
                worker,
                timing);
        Sender sender = Sender.of(node, timer, timing, settings.repeatLostQueries, threads.codecs());
        CallHandler own = calls::handle;
        queryRoute = new RemoteRoute(
                sender,
                new MemberLocator(node, contacts, new Peers(sender, context.caller()), new LocalCaller(() -> own)),
                new ParkedAttempts(),
                context.results(),
                RemoteRoute.Limit.NONE);

        observer = new GroupObserver(
                node,
                counters,
                context::protocol,
                route,
                queries,
                effects,
                joiners,
                resources.listeners,
                worker,
                timing.clock(),
                resources.log);
    }

    /** Runs a query on the leader's state machine. */
    public CompletableFuture<R> query(C question, Duration timeout, boolean mayWait) {
        return context.identity().dialect() == Dialect.NATIVE
                ? commands.query(queryRoute, question, timeout, mayWait)
                : requests.failed(
                        RequestObserver.Kind.QUERY,
                        requests.exception(
                                Replies.refused("a cluster of raft-rs's dialect has no queries; use read instead")));
    }

    private Replica<C, R> newReplica(LogFormat format) {
        Function<? super S, String> stateText = settings.snapshotFormatter;
        return new Replica<>(
                machine,
                stores.machine(),
                settings.commands,
                settings.results,
                settings.formatter,
                stateText == null ? null : () -> stateText.apply(settings.machine),
                format,
                settings.olderMembers,
                rules);
    }

    private CommandSender<C, R> newCommands() {
        // The log index distinguishes the sessions of one cluster, so the nonce only has to differ between clusters.
        // The incarnation is not enough: a new cluster created from this directory keeps it.
        long nonce = context.identity().incarnation() ^ context.identity().clusterId();
        return new CommandSender<>(
                new CommandSender.Options<>(
                        settings.commands,
                        settings.results,
                        settings.commandCheck,
                        settings::neededBy,
                        replica.format(),
                        () -> nonce,
                        settings.maxEntryBytes,
                        settings::name),
                requests,
                gate);
    }

    private LocalStatus newStatus(ActivityCounters counters) {
        WarningSource machineStatus = settings.machine instanceof WarningSource source
                ? new GuardedWarnings(source, resources.log)
                : List::of;
        return new LocalStatus(
                node,
                view,
                context.storage(),
                context.contacts(),
                counters,
                transfers,
                List.of(
                        context::identityWarnings,
                        replica.skips()::warnings,
                        replica.snapshotGuard()::warnings,
                        () -> context.protocol().warnings(),
                        context::certificateWarnings,
                        effects::warnings,
                        rules.detector()::warnings,
                        machineStatus::warnings),
                () -> Stream.concat(machineStatus.usage().stream(), effects.usage().stream())
                        .toList(),
                context::hostedGroups,
                () -> context.protocol().lacksVote(),
                () -> effects.changes.isUnready() ? ChangeCheck.UNREADY : "",
                resources.threads.heap(),
                replica::sessionBytes,
                resources.timing,
                settings.version());
    }

    /** Returns the context for leader tasks, or null until the node is running. */
    public @Nullable TaskContext taskContext() {
        TaskContext known = taskContext;
        if (known != null) {
            return known;
        }
        RaftNode running = node.get();
        if (running == null) {
            return null;
        }
        taskContext = new TaskContext(
                running,
                replica,
                context.dialect().leaderRules(),
                context.newcomers(),
                effects.admission,
                effects.<C, R>decisions(),
                context.identity(),
                context.caller(),
                context.contacts(),
                joiners,
                resources.timing.clock(),
                resources.timer,
                resources.timing.electionNanos());
        return taskContext;
    }

    /**
     * Creates the component that requests this member's promotion to voter, starting {@code delayNanos} after it has
     * become a learner.
     */
    public Promotion newPromotion(long delayNanos) {
        return new Promotion(
                node,
                replica,
                route,
                resources.lifecycle,
                resources.worker,
                resources.timing,
                context.storage(),
                context.contacts(),
                resources.log,
                delayNanos);
    }

    /** Sets the shutdown order, and returns the object that starts the node. Called once, before any RPC can arrive. */
    public NodeStart prepare() throws StartException {
        Lifecycle lifecycle = resources.lifecycle;
        Timing timing = resources.timing;
        resources.listeners.watch(view);
        NodeRunner runner = new NodeRunner(
                settings,
                context,
                stores,
                replica,
                machine,
                node,
                observer,
                lifecycle,
                resources.threads,
                timing.clock());
        log = runner::read;
        resources.closeAtStop(
                node.id(),
                List.of(
                        queries::onLeadershipLost,
                        effects,
                        stores.ending(),
                        runner::closeAgents,
                        effects::refuseUnfinishedCall,
                        context::disconnect,
                        runner::closeLog,
                        this::failParkedRequests,
                        resources.worker,
                        backups,
                        context::closeBackups,
                        digest::close,
                        runner::releaseMachine));
        for (EntryName entry : settings.skippedEntries) {
            replica.skips()
                    .add(settings.name("skipEntry"), entry, context.identity().clusterId());
        }
        return new NodeStart(
                runner, node, replica, machine, rules::mayPin, lifecycle, resources.worker, timing, resources.threads);
    }

    private void failParkedRequests() {
        route.parked().list().forEach(attempt -> resources.closeQuietly(() -> attempt.stop(route.notRunning())));
    }

    /** Transfers leadership if necessary, stops the member, and waits until it has stopped. */
    public void close() {
        Waits.uninterruptibly(resources.threads, leadership.handOver());
        resources.close("it was closed");
    }

    public void awaitStopped() {
        resources.awaitStopped();
    }

    public CompletableFuture<StopReason> stopped() {
        return resources.stoppedForApplication;
    }

    public Verifier newVerifier(long deadlineNanos) {
        return new Verifier(requests, context.caller(), digest, 0, deadlineNanos);
    }

    public Settings<C, R, S> settings() {
        return settings;
    }

    public CallbackDispatcher callbacks() {
        return resources.callbacks;
    }

    public GroupContext context() {
        return context;
    }

    public NodeSlot node() {
        return node;
    }

    public TransferTracker transfers() {
        return transfers;
    }

    public Replica<C, R> replica() {
        return replica;
    }

    public MemberView view() {
        return view;
    }

    public MemberRoute route() {
        return route;
    }

    public PendingRequests requests() {
        return requests;
    }

    public VersionGate gate() {
        return gate;
    }

    public CommandSender<C, R> commands() {
        return commands;
    }

    public GroupEffects effects() {
        return effects;
    }

    /** Returns this replica's source for a backup that is consistent across a host's groups. */
    public CutSource cutSource(Runnable releaseFiles) {
        return new CutSource(
                backups,
                replica.logHolds(),
                rules.state(),
                effects.control(),
                route,
                node,
                Objects.requireNonNull(log),
                effects.addresses,
                () -> context.versions().required().max(replica.required()),
                releaseFiles);
    }

    public Reads<S> reads() {
        return reads;
    }

    public Leadership leadership() {
        return leadership;
    }

    public Departure departure() {
        return departure;
    }

    public LocalStatus status() {
        return status;
    }

    public ReportCollector reports() {
        return reports;
    }

    public SnapshotTaker snapshots() {
        return snapshots;
    }

    public BackupSource backups() {
        return backups;
    }

    public GroupCalls calls() {
        return calls;
    }

    public GroupObserver observer() {
        return observer;
    }

    MemberResources resources() {
        return resources;
    }
}
