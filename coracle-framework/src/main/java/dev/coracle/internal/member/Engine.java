package dev.coracle.internal.member;

import dev.coracle.Member;
import dev.coracle.Network;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.WarningSource;
import dev.coracle.World;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.application.MachineUse;
import dev.coracle.internal.backup.BackupSender;
import dev.coracle.internal.backup.BackupSource;
import dev.coracle.internal.backup.SnapshotTaker;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.checkpoint.DiskMachine;
import dev.coracle.internal.command.CommandSender;
import dev.coracle.internal.command.QueryRunner;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.ShapeFile;
import dev.coracle.internal.directory.Stores;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.identity.CopyCheck;
import dev.coracle.internal.identity.FounderCheck;
import dev.coracle.internal.identity.PeerAdmission;
import dev.coracle.internal.local.Contacts;
import dev.coracle.internal.local.Endpoint;
import dev.coracle.internal.local.Lifecycle;
import dev.coracle.internal.local.MemberView;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.membership.Announcer;
import dev.coracle.internal.membership.Departure;
import dev.coracle.internal.membership.LeaderSearch;
import dev.coracle.internal.membership.Leadership;
import dev.coracle.internal.membership.MembershipProtocol;
import dev.coracle.internal.membership.MembershipRecorder;
import dev.coracle.internal.membership.MovedMemberSearch;
import dev.coracle.internal.membership.NativeLeaderRules;
import dev.coracle.internal.membership.NativeMembership;
import dev.coracle.internal.membership.Promotion;
import dev.coracle.internal.raftify.AddressDiscovery;
import dev.coracle.internal.raftify.RaftifyFormat;
import dev.coracle.internal.raftify.RaftifyForwarder;
import dev.coracle.internal.raftify.RaftifyLeader;
import dev.coracle.internal.raftify.RaftifyLeaderRules;
import dev.coracle.internal.raftify.RaftifyMembership;
import dev.coracle.internal.raftify.RaftifyService;
import dev.coracle.internal.raftify.RemovalDetector;
import dev.coracle.internal.read.Reads;
import dev.coracle.internal.request.ForeignLeaders;
import dev.coracle.internal.request.LeaderRules;
import dev.coracle.internal.request.MemberRoute;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.settings.EntryName;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.internal.state.Replica;
import dev.coracle.internal.status.ActivityCounters;
import dev.coracle.internal.status.LocalStatus;
import dev.coracle.internal.status.ReportCollector;
import dev.coracle.internal.status.TransferTracker;
import dev.coracle.internal.tls.CertificateRoles;
import dev.coracle.internal.tls.MemberCertificate;
import dev.coracle.internal.verify.LocalDigest;
import dev.coracle.internal.verify.Verifier;
import dev.coracle.internal.version.CheckpointSwitch;
import dev.coracle.internal.version.MemberVersions;
import dev.coracle.internal.version.VersionCall;
import dev.coracle.internal.version.VersionFloor;
import dev.coracle.internal.version.VersionGate;
import dev.coracle.internal.version.VersionRaise;
import dev.coracle.internal.world.Waits;
import dev.coracle.node.RaftNode;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RandomSource;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Assembles, starts and stops one member. Components get their collaborators here and never see the engine. */
public final class Engine<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final Settings<C, R, S> settings;
    private final World world;
    private final MemberResources resources;
    private final DataDirectory directory;
    private final Lifecycle lifecycle;
    private final World.Worker worker;
    private final RequestTimer timer;
    private final Timing timing;
    private final Stores stores;
    private final TransferTracker transfers;

    private final Endpoint network = new Endpoint();
    private final ActivityCounters counters = new ActivityCounters();
    private final MachineUse<C, R> machine;
    private final Contacts contacts;
    private final LeaderRules leaderRules;
    private final MemberRoute route;
    private final VersionFloor floor;
    private final MemberVersions versions;
    private final VersionGate gate;
    private final MembershipRecorder recorder;
    private final MembershipProtocol protocol;
    private final FounderCheck founderCheck;
    private final MemberCertificate certificate;

    private final PendingRequests requests;
    private final CommandSender<C, R> commands;
    private final QueryRunner<C, R> queries;
    private final Reads<S> reads;
    private final NodeSlot node;
    private final MemberView view;
    private final LocalStatus status;
    private final ReportCollector reports;
    private final Leadership leadership;
    private final Departure departure;
    private final SnapshotTaker snapshots;
    private final BackupSource backups;
    private final LocalDigest digest;
    private final Replica<C, R> replica;

    /** Starts a member; see {@link MemberStart#start} for when this returns. */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> Engine<C, R, S> start(
            Settings<C, R, S> settings, World world) throws StartException, StorageException {
        MemberResources resources = new MemberResources(settings, world);
        boolean started = false;
        try {
            long deadlineNanos = world.clock().nanoTime() + settings.startTimeoutNanos();
            if (settings.certificateRoles && settings.channelCredentials != null) {
                settings.channelCredentials = CertificateRoles.checkingSigners(settings.channelCredentials);
            }
            MemberCertificate certificate = new MemberCertificate(
                    settings.serverCredentials, settings.channelCredentials, settings.certificateRoles, world.clock());
            ClusterFile file = new DirectorySetup(
                            settings, world, resources.worker, resources.directory, resources.lifecycle.stopped())
                    .prepare(deadlineNanos);
            if (settings.mode instanceof Settings.Mode.Founders) {
                // The wait for the founders has no limit, and must leave the join its time.
                deadlineNanos = world.clock().nanoTime() + settings.startTimeoutNanos();
            }
            settings.kind = Kinds.moreSpecific(settings.kind, file.kind());
            ShapeFile shape = new ShapeFile(world.disk(), resources.directory);
            shape.check(settings);
            RandomSource backoff = new SplittableRandom(world.random().nextLong())::nextInt;
            long startNonce = world.random().nextLong();
            Engine<C, R, S> engine = new Engine<>(settings, world, resources, file, certificate);
            engine.run(shape, backoff, startNonce, deadlineNanos);
            started = true;
            return engine;
        } finally {
            if (!started) {
                resources.close("it did not start");
            }
        }
    }

    private Engine(
            Settings<C, R, S> settings,
            World world,
            MemberResources resources,
            ClusterFile file,
            MemberCertificate certificate)
            throws StorageException {
        this.settings = settings;
        this.world = world;
        this.resources = resources;
        this.certificate = certificate;
        directory = resources.directory;
        lifecycle = resources.lifecycle;
        worker = resources.worker;
        timer = resources.timer;
        timing = resources.timing;
        machine = new MachineUse<>(settings.machine, settings.applied);
        node = new NodeSlot(file.id(), lifecycle);
        DiskPeers others = new DiskPeers(node, this::versions, this::reports, timing);
        stores = Stores.open(
                settings,
                world,
                directory,
                machine,
                new DiskMachine.Surroundings(lifecycle::fail, resources.backupWorker, timing.electionNanos(), others));
        transfers = new TransferTracker(stores.streams());

        long firstSequence = world.random().nextLong();
        RaftifyFormat raftify = file.dialect() == Dialect.RAFT_RS ? new RaftifyFormat(firstSequence) : null;
        replica = newReplica(raftify == null ? NativeFormat.INSTANCE : raftify);
        LongFunction<@Nullable String> hints =
                id -> raftify == null ? file().peers().get(id) : raftify.addressOf(id);
        contacts = new Contacts(node, replica, directory, hints, network, worker, timing);
        view = new MemberView(node, replica, directory, contacts);

        RaftifyForwarder forwarder = raftify == null ? null : newForwarder(raftify);
        leaderRules = raftify == null ? new NativeLeaderRules() : new RaftifyLeaderRules();
        route = new MemberRoute(
                node,
                this::context,
                forwarder == null ? ForeignLeaders.NONE : forwarder,
                timer,
                timing,
                world.threads().dependents());
        requests = new PendingRequests(
                new MemberOrigin(route, resources.callbacks, node, view, counters),
                settings.maxPendingBytes,
                settings.requestTimeout);
        VersionCall versionCall = new VersionCall(network, timer, timing);
        floor = new VersionFloor(settings.version(), directory, replica, versionCall, worker);
        versions = new MemberVersions(settings, node, replica, directory, contacts, versionCall, worker, timer, timing);
        gate = VersionGate.ofMember(route, new VersionRaise(floor, versionCall, timing), versions);
        commands = newCommands();
        queries = new QueryRunner<>(settings.machine, settings.commands, route, node, timing.electionNanos());
        reads = new Reads<>(settings.machine, node, requests, view, network, timer, timing);

        leadership = new Leadership(node, replica, this::context, world.threads(), timing);
        departure = new Departure(file.id(), directory, lifecycle, route, worker, timer, timing);
        recorder = new MembershipRecorder(node, replica, directory, contacts, lifecycle, worker, timing);
        protocol = raftify == null || forwarder == null ? nativeProtocol() : raftifyProtocol(raftify, forwarder);
        founderCheck = new FounderCheck(
                settings, directory, world.clock(), worker, node::hasReplayed, this::wasAlwaysAlone, lifecycle::stop);

        WarningSource machineStatus = settings.machine instanceof WarningSource source ? source : List::of;
        status = new LocalStatus(
                node,
                view,
                directory,
                counters,
                transfers,
                List.of(
                        founderCheck::warnings,
                        replica.skips()::warnings,
                        replica.snapshotGuard()::warnings,
                        protocol::warnings,
                        certificate::warnings,
                        machineStatus::warnings),
                machineStatus::usage,
                world.threads().heap(),
                replica::sessionBytes,
                timing,
                settings.version());
        reports = new ReportCollector(status, network, worker, timer, timing);
        snapshots =
                new SnapshotTaker(this::context, view::members, route, settings.requestTimeout, timing.electionNanos());
        backups = new BackupSource(
                snapshots,
                stores::openSnapshot,
                () -> file().withKind(settings.kind),
                world.clock(),
                resources.backupWorker);
        digest = new LocalDigest(
                file.id(),
                replica::pinDigest,
                replica.pinPermit(),
                replica::membership,
                replica.tracker(),
                world.threads().worker("coracle-verify-" + Long.toUnsignedString(file.id())),
                timing);
        replica.onMark(digest::onMark);
        resources.callbacks.forbidWaitsWhen(replica.tracker()::isInsideApply);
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
                settings.olderMembers);
    }

    private CommandSender<C, R> newCommands() {
        // The log index distinguishes the sessions of one cluster, so the nonce only has to differ between clusters.
        // The incarnation is not enough: a new cluster created from this directory keeps it.
        long nonce = file().incarnation() ^ file().clusterId();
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

    private MembershipProtocol nativeProtocol() {
        List<String> seeds = settings.seedAddresses();
        Announcer announcer = new Announcer(node, replica, directory, view, route, network, worker, timing);
        return new NativeMembership(
                replica,
                directory,
                announcer,
                newPromotion(0),
                new LeaderSearch(node, replica, directory, contacts, view, departure, announcer, worker, timing, seeds),
                new MovedMemberSearch(node, replica, contacts, route, worker, timing, seeds),
                departure,
                settings.learner);
    }

    private RaftifyForwarder newForwarder(RaftifyFormat format) {
        return new RaftifyForwarder((id, address) -> new RaftifyLeader(
                node, replica, directory, contacts, timer, timing, format, id, network.raftService(address)));
    }

    private MembershipProtocol raftifyProtocol(RaftifyFormat format, RaftifyForwarder forwarder) {
        // The join request already asks for promotion. The member retries only if that request ended halfway.
        Promotion promotion = newPromotion(timing.requestNanos());
        return new RaftifyMembership(
                node,
                replica,
                directory,
                promotion,
                departure,
                recorder,
                new AddressDiscovery(node, replica, directory, contacts, view, format, network, worker, timing),
                new RemovalDetector(node, replica, contacts, departure, worker, network, timing.electionNanos()),
                forwarder,
                network,
                worker,
                timing,
                format);
    }

    private Promotion newPromotion(long delayNanos) {
        return new Promotion(node, replica, route, lifecycle, worker, timing, directory, delayNanos);
    }

    /** The context for leader tasks; null until the node runs. */
    private @Nullable TaskContext context() {
        RaftNode running = node.get();
        return running == null
                ? null
                : new TaskContext(
                        running,
                        replica,
                        leaderRules,
                        floor,
                        file(),
                        settings.kind,
                        network,
                        contacts,
                        world.clock(),
                        timer,
                        timing.electionNanos());
    }

    private boolean wasAlwaysAlone() {
        MemberTable table = replica.membership().table();
        return table.members().size() <= 1 && table.removed().isEmpty();
    }

    private void run(ShapeFile shape, RandomSource backoff, long startNonce, long deadlineNanos)
            throws StartException, StorageException {
        ListenerNotifier listeners = resources.listeners;
        listeners.watch(view);
        RaftObserver observer =
                new LeaderObserver(node, counters, protocol, route, queries, listeners, worker, world.clock());
        NodeRunner runner = new NodeRunner(
                settings, world, directory, shape, stores, replica, machine, network, node, lifecycle, protocol,
                observer);
        BackupSender sender = new BackupSender(backups, world.clock(), resources.backupWorker);
        resources.closeAtStop(
                node.id(),
                List.of(
                        queries::onLeadershipLost,
                        stores.ending(),
                        runner::closeAgents,
                        network,
                        runner::closeLog,
                        this::failParkedRequests,
                        worker,
                        sender,
                        digest::close,
                        runner::releaseMachine));
        for (EntryName entry : settings.skippedEntries) {
            replica.skips().add(settings.name("skipEntry"), entry, file().clusterId());
        }

        Network bound = bind(file(), sender, backoff);
        network.set(bound);
        StopReason early = lifecycle.stopReason();
        if (early != null) {
            // The shutdown may have passed the network before it was set.
            bound.close();
            throw Waits.stoppedDuringStart(early);
        }
        ClusterFile file = directory.change(known -> known.withAddress(advertisedAddress(known, bound)));
        bound.advertise(file.address());
        certificate.watch(file.id(), file.address(), worker);
        bound.tellStarts(directory.recordStart(startNonce));

        replica.begin(
                protocol.initialMembership(file),
                new MembershipObserver(node.id(), contacts, network, protocol, recorder, floor, listeners)
                        ::onMembership);
        new MemberStart(
                        runner,
                        node,
                        replica,
                        machine,
                        view,
                        protocol,
                        recorder.membershipApplied(),
                        lifecycle,
                        network,
                        worker,
                        timing,
                        world.threads(),
                        directory)
                .start(settings, deadlineNanos);
        versions.poll();
        if (file.kind().isEmpty()) {
            KindRecorder.watch(replica.replayedKind(), settings.kind, node, directory, worker);
        }
        if (settings.isOnDisk()) {
            new CheckpointSwitch(node, replica, gate, worker, timing).poll();
        }
    }

    /** Opens the port. Calls may arrive even before this returns. */
    private Network bind(ClusterFile file, BackupSender sender, RandomSource backoff) throws StartException {
        CopyCheck copies = new CopyCheck(contacts, directory, lifecycle, worker, timing);
        PeerAdmission admission =
                new PeerAdmission(file.id(), settings, replica, directory, contacts, copies, lifecycle);
        TaskHandler<C, R> tasks =
                new TaskHandler<>(settings, replica.format(), node, this::context, route, gate, queries);
        World.Binding binding = new World.Binding(
                file.id(),
                file.clusterId(),
                file.incarnation(),
                file.dialect(),
                settings.raftAddress,
                transfers,
                settings.maxSnapshotTransfers,
                settings.snapshotBytesPerSecond,
                backoff,
                admission,
                new PeerObserver(replica, contacts, copies, versions, founderCheck, departure, lifecycle, worker),
                new CallDispatcher(
                        node, view, tasks, admission, floor, status, snapshots, sender, digest, worker, timing,
                        settings, directory),
                new RaftifyService<>(node, replica, view, route, gate, protocol, status, snapshots, worker, settings),
                settings.serverCredentials,
                settings.channelCredentials);
        try {
            return world.networks().bind(binding);
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.ADDRESS,
                    settings.name("raftAddress") + ": " + e.getMessage()
                            + ". It must be an address of this machine, with a port on which nothing else listens",
                    e);
        }
    }

    private void failParkedRequests() {
        route.parked().forEach(attempt -> resources.closeQuietly(() -> attempt.stop(route.notRunning())));
    }

    private String advertisedAddress(ClusterFile file, Network bound) {
        if (settings.advertiseAddress != null) {
            return settings.advertiseAddress;
        }
        if (settings.mode instanceof Settings.Mode.Listed listed) {
            // The shared member list determines the address, regardless of the bind address.
            for (Member member : listed.members()) {
                if (member.id() == file.id()) {
                    return member.address();
                }
            }
        }
        return bound.boundAddress();
    }

    /** Hands leadership over, stops the member, and waits until it is down. */
    public void close() {
        leadership.handOver();
        resources.close("it was closed");
    }

    public void awaitStopped() {
        resources.awaitStopped();
    }

    public CompletableFuture<StopReason> stopped() {
        return resources.stoppedForApplication;
    }

    public ClusterFile file() {
        return directory.member();
    }

    public PendingRequests requests() {
        return requests;
    }

    public CommandSender<C, R> commands() {
        return commands;
    }

    public Reads<S> reads() {
        return reads;
    }

    public NodeSlot node() {
        return node;
    }

    public MemberVersions versions() {
        return versions;
    }

    public MemberView view() {
        return view;
    }

    public LocalStatus status() {
        return status;
    }

    public MemberCertificate certificate() {
        return certificate;
    }

    public ReportCollector reports() {
        return reports;
    }

    public Leadership leadership() {
        return leadership;
    }

    public Departure departure() {
        return departure;
    }

    public SnapshotTaker snapshots() {
        return snapshots;
    }

    public Verifier newVerifier(long deadlineNanos) {
        return new Verifier(requests, network, digest, 0, deadlineNanos);
    }

    public CallbackDispatcher callbacks() {
        return resources.callbacks;
    }

    public BackupSource backups() {
        return backups;
    }

    public Replica<C, R> replica() {
        return replica;
    }

    MemberResources resources() {
        return resources;
    }
}
