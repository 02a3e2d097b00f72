package dev.coracle.internal.assembly.member;

import dev.coracle.Consistency;
import dev.coracle.RequestObserver;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.application.ExceptionCatchingWarningSource;
import dev.coracle.internal.foundation.application.ResettableStateMachine;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.extension.WarningSource;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.foundation.settings.LogEntryToSkip;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.AppliedEntryReader;
import dev.coracle.internal.management.backup.BackupScheduler;
import dev.coracle.internal.management.backup.BackupSource;
import dev.coracle.internal.management.backup.SnapshotTaker;
import dev.coracle.internal.management.backup.VersionRaisingSnapshotSource;
import dev.coracle.internal.management.membership.LearnerPromoter;
import dev.coracle.internal.management.membership.MemberRemovalHandler;
import dev.coracle.internal.management.membership.ShutdownHandover;
import dev.coracle.internal.management.status.MemberEventCounters;
import dev.coracle.internal.management.status.MemberReportCollector;
import dev.coracle.internal.management.status.MemberStatusProvider;
import dev.coracle.internal.management.status.SnapshotTransferTracker;
import dev.coracle.internal.management.verify.ClusterStateVerifier;
import dev.coracle.internal.management.verify.LocalStateDigester;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.command.QueryRunner;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.local.MemberStores;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.local.PendingLearnerPromotions;
import dev.coracle.internal.requests.read.LocalReadService;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.MemberToLeaderRequestRouter;
import dev.coracle.internal.requests.retry.OutcomeRecorder;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.RequestTraceFactory;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.retry.SuccessorFinder;
import dev.coracle.internal.requests.route.InProcessRpcCaller;
import dev.coracle.internal.requests.route.LocalNodeLeaderLocator;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.route.RemoteRequestRouter;
import dev.coracle.internal.requests.route.RequestClockAndTimeouts;
import dev.coracle.internal.requests.rpc.MemberAttributes;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.internal.requests.version.CommandVersionGate;
import dev.coracle.internal.state.checkpoint.DiskStateMachineLifecycle;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StorageException;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates the components of one member of a group, wires them together, and stops them. To start the member, call
 * {@link #prepare}, give the {@link #replica} its initial membership, and then run the {@link RaftNodeStarter}.
 */
public final class RaftMemberComponents<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final MemberConfiguration<C, R, S> settings;
    private final MemberResources resources;
    private final DeferredRaftNodeReference node;
    private final ProcessWideServices context;

    private final ResettableStateMachine<C, R> machine;
    private final SchemaComponents schemas;
    private final MemberStores stores;
    private final SnapshotTransferTracker transfers;
    private final ReplicatedState<C, R> replica;
    private final MembershipAndLeaderTracker view;
    private final PendingLearnerPromotions joiners;

    private final MemberToLeaderRequestRouter route;
    private final PendingRequestTracker requests;
    private final CommandVersionGate gate;
    private final EffectEntryApplier<C, R> rules;
    private final OutcomeRecorder recorder;
    private final EffectComponents effects;
    private final CommandSender<C, R> commands;
    private final QueryRunner<C, R> queries;
    private final LocalReadService<S> reads;

    private final ShutdownHandover leadership;
    private final MemberRemovalHandler removal;
    private final RunningLeaderPreference preference;
    private final SuccessorFinder successors;
    private final MemberStatusProvider status;
    private final MemberReportCollector reports;
    private final SnapshotTaker snapshots;
    private final BackupSource backups;
    private final LocalStateDigester digest;

    private final RpcTable calls;
    private final GroupStateChangeDispatcher observer;

    /**
     * The route to the leader for queries. It is separate from {@link #route} because a query that may have hung or
     * crashed a leader must not be retried on the next one.
     */
    private final LeaderRequestRouter queryRoute;

    /**
     * The components that this member needs to run requests as leader. The object is created on first use. A race is
     * harmless, because all threads would create equal instances.
     */
    private volatile @Nullable LeaderTaskContext taskContext;

    /** Reads the log for backups. Set by {@link #prepare}. */
    private volatile @Nullable AppliedEntryReader log;

    /** Opens the member's snapshot store and creates its components, without starting any of them. */
    public RaftMemberComponents(
            MemberConfiguration<C, R, S> settings,
            MemberResources resources,
            DeferredRaftNodeReference node,
            ProcessWideServices context)
            throws StorageException {
        this.settings = settings;
        this.resources = resources;
        this.node = node;
        this.context = context;
        MemberLifecycle lifecycle = resources.lifecycle;
        World.Threads threads = resources.threads;
        World.Worker worker = resources.worker;
        RetryAndDeadlineScheduler timer = resources.timer;
        MemberTiming timing = resources.timing;
        GroupAddressBook contacts = context.contacts();
        MemberEventCounters counters = new MemberEventCounters(context::automaticRemovals);

        machine = new ResettableStateMachine<>(settings.machine, settings.applied);
        PeerStorageTypeTracker others = new PeerStorageTypeTracker(node, context.versions(), this::reports, timing);
        schemas = new SchemaComponents(
                settings, resources, node, context, () -> replica().membership());
        DiskStateMachineLifecycle.MemberServices surroundings = new DiskStateMachineLifecycle.MemberServices(
                lifecycle::fail,
                resources.backupWorker,
                timing.electionNanos(),
                others,
                () -> schemas.member.file().served().snapshots(),
                resources.log);
        stores = context.storage().open(schemas.member.observe(machine), surroundings);
        transfers = new SnapshotTransferTracker(stores.streams());
        rules = new EffectEntryApplier<>(settings, context.storage().agreements());
        replica = newReplica(context.dialect().format());
        replica.observeRecords(schemas.storedRecords);
        view = new MembershipAndLeaderTracker(node, replica, contacts);
        joiners = new PendingLearnerPromotions(contacts);

        route = new MemberToLeaderRequestRouter(
                node,
                this::taskContext,
                context.dialect().foreignLeaders(),
                timer,
                timing,
                threads.codecs(),
                context.results(),
                schemas::forwardingRefusal);
        requests = new PendingRequestTracker(
                new MemberRequestRouteProvider(
                        route, resources.callbacks, node, view, counters, !settings.group.isEmpty()),
                settings.maxPendingBytes,
                settings.budgets.openPending(settings.maxEntryBytes + PendingRequestTracker.REQUEST_OVERHEAD_BYTES),
                settings.requestTimeout,
                settings.isHost()
                        ? RequestTraceFactory.NONE
                        : new RequestTraceFactory(settings.requestObserver, settings.group));
        gate = CommandVersionGate.ofMember(route, context.versionRaise(), context.versions());
        recorder = new OutcomeRecorder(replica, node, timer, timing, settings.maxCommandBytes());
        effects = new EffectComponents(
                settings,
                rules,
                replica::membership,
                replica.tracker(),
                recorder,
                resources,
                node,
                context,
                view,
                gate,
                this::taskContext);
        commands = newCommands();
        queries = new QueryRunner<>(
                settings.machine, settings.commands, schemas.storedRecords, route, node, view, timing.electionNanos());
        reads = new LocalReadService<>(
                settings.machine, schemas.storedRecords, node, requests, view, context.caller(), timer, timing);

        leadership = new ShutdownHandover(node, replica, this::taskContext, resources.log, timing);
        removal = new MemberRemovalHandler(node.id(), context.storage(), lifecycle, route, worker, timer, timing);
        status = newStatus(counters);
        reports = new MemberReportCollector(status, context.caller(), worker, timer, timing);
        snapshots = new SnapshotTaker(
                this::taskContext, view::members, route, settings.requestTimeout, timing.electionNanos());
        backups = new BackupSource(
                snapshots,
                snapshot -> VersionRaisingSnapshotSource.of(
                        stores.openSnapshot(snapshot), context.versions().required(), replica.required()),
                schemas::served,
                context.identity(),
                contacts::ownAddress,
                timing.clock(),
                resources.backupWorker);
        digest = new LocalStateDigester(
                node.id(),
                resources.log,
                replica::pinDigest,
                replica.pinPermit(),
                replica::membership,
                replica.tracker(),
                threads.worker("coracle-verify-" + Long.toUnsignedString(node.id())),
                timing);
        replica.onMark(digest::onMark);

        LeaderTaskRpcHandler<C, R> tasks = new LeaderTaskRpcHandler<>(
                settings,
                replica.format(),
                node,
                this::taskContext,
                route,
                gate,
                schemas,
                queries,
                effects.<C, R>decisions(),
                effects.intake,
                effects.control());
        calls = new GroupRpcHandler(
                        context.identity(),
                        node,
                        view,
                        tasks,
                        schemas.gate,
                        status,
                        snapshots,
                        digest,
                        effects.clocks,
                        effects.mismatches,
                        settings.application,
                        settings.priority,
                        settings.attributes,
                        worker,
                        timing)
                .newTable();
        RequestClockAndTimeouts sender =
                RequestClockAndTimeouts.of(node, timer, timing, settings.repeatLostQueries, threads.codecs());
        CallHandler own = calls::handle;
        queryRoute = new RemoteRequestRouter(
                sender,
                new LocalNodeLeaderLocator(
                        node,
                        contacts,
                        new MonitoredPeerRegistry(sender, context.caller()),
                        new InProcessRpcCaller(() -> own)),
                new RequestRetryQueue(),
                context.results(),
                RemoteRequestRouter.Limit.NONE,
                schemas.forQueries());

        boolean onHost = settings.isHost() || !settings.group.isEmpty();
        successors = new SuccessorFinder(timing, onHost ? OptionalLong.empty() : OptionalLong.of(settings.priority));
        preference = new RunningLeaderPreference(
                settings.application,
                this::taskContext,
                context::protocol,
                effects.<C, R>decisions(),
                queries,
                resources);
        observer = new GroupStateChangeDispatcher(
                node,
                counters,
                context::protocol,
                route,
                queries,
                effects,
                recorder,
                preference,
                successors,
                new PriorityHandover(this::taskContext, successors, resources),
                joiners,
                resources.listeners,
                schemas,
                worker,
                timing.clock(),
                resources.log);
    }

    /** Runs a query on the leader's state machine. */
    public CompletableFuture<R> query(C question, Duration timeout, boolean mayWait) {
        return context.identity().dialect() == Dialect.NATIVE
                ? commands.query(queryRoute, question, Consistency.LINEARIZABLE, timeout, mayWait)
                : requests.failed(
                        RequestObserver.Kind.QUERY,
                        requests.exception(ReplyCallbackFactory.refused(
                                "a cluster of raft-rs's dialect has no queries; use read instead")));
    }

    /** Asks a member of this group for its attributes. */
    public CompletableFuture<Map<String, String>> attributesOf(long id, String address) {
        RequestPromise<Map<String, String>> promise = resources.callbacks.newUnguardedPromise();
        if (id == node.id()) {
            promise.answer(settings.attributes);
        } else {
            Duration timeout = Collections.min(List.of(settings.requestTimeout, PendingRequestTracker.MAX_TIMEOUT));
            var unused = MemberAttributes.ask(context.caller(), 0, id, address, timeout)
                    .whenComplete((values, error) -> {
                        if (error == null) {
                            promise.answer(values);
                        } else {
                            promise.fail(RpcClientUtils.cause(error));
                        }
                    });
        }
        return promise;
    }

    private ReplicatedState<C, R> newReplica(LogFormat format) {
        Function<? super S, String> stateText = settings.snapshotFormatter;
        return new ReplicatedState<>(
                machine,
                stores.machine(),
                settings.commands,
                settings.results,
                settings.formatter,
                stateText == null ? null : () -> stateText.apply(settings.machine),
                format,
                rules);
    }

    private CommandSender<C, R> newCommands() {
        // A session ID consists of a log index and this nonce. The index is unique only within a cluster, so the nonce
        // must differ between clusters. The nonce combines the data directory's ID with the cluster ID. The directory's
        // ID alone is not enough, because a new cluster that is recovered from this directory has the same directory
        // ID.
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

    private MemberStatusProvider newStatus(MemberEventCounters counters) {
        WarningSource machineStatus = settings.machine instanceof WarningSource source
                ? new ExceptionCatchingWarningSource(source, resources.log)
                : List::of;
        return new MemberStatusProvider(
                node,
                view,
                context.storage(),
                context.contacts(),
                counters,
                transfers,
                List.of(
                        context::identityWarnings,
                        context::removalWarnings,
                        schemas::warnings,
                        replica.skips()::warnings,
                        replica.snapshotGuard()::warnings,
                        replica.stubs()::warnings,
                        () -> context.protocol().warnings(),
                        context::certificateWarnings,
                        effects::warnings,
                        () -> context.backupScheduler()
                                .map(BackupScheduler::warnings)
                                .orElse(List.of()),
                        rules.detector()::warnings,
                        replica.outcomes()::warnings,
                        machineStatus::warnings),
                context::advice,
                () -> Stream.concat(machineStatus.usage().stream(), effects.usage().stream())
                        .toList(),
                context::hostedGroups,
                () -> context.protocol().lacksVote(),
                () -> schemas.warnings().stream().findFirst().orElseGet(effects::unreadyReason),
                resources.threads.heap(),
                replica::sessionBytes,
                resources.timing,
                context.versions());
    }

    /** Returns the components that this member needs to run requests as leader, or null until the node is running. */
    public @Nullable LeaderTaskContext taskContext() {
        LeaderTaskContext known = taskContext;
        if (known != null) {
            return known;
        }
        RaftNode running = node.get();
        if (running == null) {
            return null;
        }
        taskContext = new LeaderTaskContext(
                running,
                replica,
                context.dialect().leaderRules(),
                settings.joinRefusalWhileAlone,
                context.newcomers(),
                effects.admission,
                schemas.gate,
                recorder,
                effects.<C, R>decisions(),
                context.identity(),
                context.caller(),
                context.contacts(),
                joiners,
                settings.application,
                successors,
                resources.timing.clock(),
                resources.timer,
                resources.timing.electionNanos());
        return taskContext;
    }

    /**
     * Creates the component that requests this member's promotion to voter, starting {@code delayNanos} after it has
     * become a learner.
     */
    public LearnerPromoter newPromotion(long delayNanos) {
        return new LearnerPromoter(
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

    /**
     * Registers the order in which this member's components are closed at shutdown, and returns the object that starts
     * the Raft node. Called once, before any RPC can arrive.
     */
    public RaftNodeStarter prepare() throws StartException {
        MemberLifecycle lifecycle = resources.lifecycle;
        MemberTiming timing = resources.timing;
        resources.listeners.watch(view);
        RaftNodeRunner runner = new RaftNodeRunner(
                settings,
                context,
                stores,
                replica,
                machine,
                node,
                observer,
                schemas,
                this::findSuccessor,
                lifecycle,
                resources.threads,
                timing.clock());
        log = runner::read;
        settings.application.addListener(preference);
        var unused = lifecycle.stopped().thenRun(() -> settings.application.removeListener(preference));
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
                        runner::keepState,
                        runner::releaseMachine));
        for (LogEntryToSkip entry : settings.skippedEntries) {
            replica.skips()
                    .add(settings.name("skipEntry"), entry, context.identity().clusterId());
        }
        return new RaftNodeStarter(
                runner, node, replica, machine, rules::mayPin, lifecycle, resources.worker, timing, resources.threads);
    }

    private CompletableFuture<Long> findSuccessor(List<Long> voters) {
        LeaderTaskContext local = Objects.requireNonNull(taskContext());
        // Leave the event loop, because a call may have to open a connection.
        return CompletableFuture.completedFuture(voters)
                .thenComposeAsync(
                        all -> successors.findUnlessBackingOff(local, all, local.electionNanos()),
                        task -> resources.timer.schedule(task, 0));
    }

    private void failParkedRequests() {
        route.parked().list().forEach(attempt -> resources.closeQuietly(() -> attempt.stop(route.notRunning())));
    }

    /** Transfers leadership if necessary, stops the member, and waits until it has stopped. */
    public void close() {
        if (settings.group.isEmpty()) {
            settings.application.markClosing();
        }
        BlockingWaitUtils.uninterruptibly(resources.threads, leadership.handOver());
        BlockingWaitUtils.uninterruptibly(
                resources.threads,
                ClosingCheckpoints.take(resources, checkpointContext().stream().toList()));
        resources.close("it was closed");
    }

    /** Returns the components for {@link ClosingCheckpoints}, if this member runs a state machine with checkpoints. */
    public Optional<LeaderTaskContext> checkpointContext() {
        return settings.isOnDisk() && !node.hasStopped() ? Optional.ofNullable(taskContext()) : Optional.empty();
    }

    /** Sets the application's state for all groups of the process. The future completes after their handovers. */
    @SuppressWarnings("NullAway") // The checker does not know that a Void is always null.
    public CompletableFuture<@Nullable Void> setApplicationRunning(boolean running) {
        RequestPromise<@Nullable Void> promise = resources.callbacks.newUnguardedPromise();
        var unused = settings.application.setRunning(running).thenRun(() -> promise.answer(null));
        return promise;
    }

    public void awaitStopped() {
        resources.awaitStopped();
    }

    public CompletableFuture<StopReason> stopped() {
        return resources.stoppedForApplication;
    }

    public ClusterStateVerifier newVerifier(long deadlineNanos) {
        return new ClusterStateVerifier(requests, context.caller(), digest, 0, deadlineNanos);
    }

    public MemberConfiguration<C, R, S> settings() {
        return settings;
    }

    public CallbackDispatcher callbacks() {
        return resources.callbacks;
    }

    public ProcessWideServices context() {
        return context;
    }

    public DeferredRaftNodeReference node() {
        return node;
    }

    public SnapshotTransferTracker transfers() {
        return transfers;
    }

    public ReplicatedState<C, R> replica() {
        return replica;
    }

    public MembershipAndLeaderTracker view() {
        return view;
    }

    public MemberToLeaderRequestRouter route() {
        return route;
    }

    public PendingRequestTracker requests() {
        return requests;
    }

    public CommandVersionGate gate() {
        return gate;
    }

    public CommandSender<C, R> commands() {
        return commands;
    }

    public EffectComponents effects() {
        return effects;
    }

    public EffectState effectState() {
        return rules.state();
    }

    /** Returns the reader of the log, which exists after {@link #prepare}. */
    public AppliedEntryReader log() {
        return Objects.requireNonNull(log);
    }

    public QueryRunner<C, R> queries() {
        return queries;
    }

    public LocalReadService<S> reads() {
        return reads;
    }

    public ShutdownHandover leadership() {
        return leadership;
    }

    public MemberRemovalHandler removal() {
        return removal;
    }

    public MemberStatusProvider status() {
        return status;
    }

    public MemberReportCollector reports() {
        return reports;
    }

    public SnapshotTaker snapshots() {
        return snapshots;
    }

    public BackupSource backups() {
        return backups;
    }

    public RpcTable calls() {
        return calls;
    }

    public GroupStateChangeDispatcher observer() {
        return observer;
    }

    MemberResources resources() {
        return resources;
    }
}
