package dev.coracle.internal.assembly.process;

import dev.coracle.BackupTarget;
import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.assembly.member.MemberResources;
import dev.coracle.internal.assembly.member.ProcessWideServices;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.assembly.member.RaftNodeStarter;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.BackupScheduler;
import dev.coracle.internal.management.backup.BackupSender;
import dev.coracle.internal.management.backup.DirectoryBackupTarget;
import dev.coracle.internal.management.backup.LastBackupTracker;
import dev.coracle.internal.management.identity.CopiedDirectoryDetector;
import dev.coracle.internal.management.identity.DuplicateClusterDetector;
import dev.coracle.internal.management.identity.MemberConnectionAdmission;
import dev.coracle.internal.management.identity.PresenceProber;
import dev.coracle.internal.management.identity.VacantAddressCaller;
import dev.coracle.internal.management.membership.AddressAnnouncer;
import dev.coracle.internal.management.membership.IsolationTracker;
import dev.coracle.internal.management.membership.LearnerPromoter;
import dev.coracle.internal.management.membership.LogBasedMembershipProtocol;
import dev.coracle.internal.management.membership.LostMemberRemover;
import dev.coracle.internal.management.membership.MembershipFileWriter;
import dev.coracle.internal.management.membership.MembershipProtocol;
import dev.coracle.internal.management.membership.MovedMemberAddressFinder;
import dev.coracle.internal.management.membership.PeerAddressRediscovery;
import dev.coracle.internal.management.membership.ReachabilityProbe;
import dev.coracle.internal.management.membership.RootGroupMembershipProtocol;
import dev.coracle.internal.management.raftify.AddressDiscovery;
import dev.coracle.internal.management.raftify.MemberRemovalDetector;
import dev.coracle.internal.management.raftify.RaftifyGrpcRequestHandler;
import dev.coracle.internal.management.raftify.RaftifyLeaderProxy;
import dev.coracle.internal.management.raftify.RaftifyLeaderRequestForwarder;
import dev.coracle.internal.management.raftify.RaftifyLibraryLogFormat;
import dev.coracle.internal.management.raftify.RaftifyMembershipPolicy;
import dev.coracle.internal.management.raftify.RaftifyMembershipProtocol;
import dev.coracle.internal.management.status.HostedGroupsStatus;
import dev.coracle.internal.management.tls.CertificateRoles;
import dev.coracle.internal.management.tls.MemberCertificateChecker;
import dev.coracle.internal.management.tls.OpenPortGuard;
import dev.coracle.internal.requests.local.DeferredNetworkReference;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.local.GroupStorage;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.NewMemberCompatibilityCheck;
import dev.coracle.internal.requests.retry.NonCoracleLeaderRequestForwarder;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.internal.requests.version.ClusterMinimumVersionRaiser;
import dev.coracle.internal.requests.version.DataDirectoryDowngradeGuard;
import dev.coracle.internal.requests.version.MemberVersionProvider;
import dev.coracle.internal.requests.version.MemberVersionRpc;
import dev.coracle.internal.requests.version.MemberVersionTracker;
import dev.coracle.internal.requests.version.RaiseMinimumVersionTask;
import dev.coracle.internal.requests.version.RequiredVersionActivator;
import dev.coracle.internal.requests.version.RollbackWindow;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.node.Transport;
import dev.coracle.raft.RandomSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Assembles and starts the components that exist once per process: the data directory, the port, the addresses of the
 * other processes, and the checks of their identities and versions. These components depend on the <em>root group</em>,
 * which is the Raft group whose members are the cluster's processes. They follow its membership, use its worker
 * threads, and stop with it.
 */
public final class ServerProcessComponents<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private final MemberConfiguration<C, R, S> settings;
    private final World world;
    private final MultiGroupStartupHooks hosting;
    private final DataDirectory directory;
    private final MemberCertificateChecker certificate;
    private final List<String> advice = new CopyOnWriteArrayList<>();
    private final MemberLifecycle lifecycle;
    private final World.Worker worker;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    private final DeferredNetworkReference network = new DeferredNetworkReference();
    private final MemberAddressTracker contacts;
    private final DataDirectoryDowngradeGuard downgradeGuard;
    private final RollbackWindow rollbackWindow;
    private final ClusterMinimumVersionRaiser versionRaiser;
    private final MemberVersionTracker versions;
    private final PresenceProber prober;
    private final DuplicateClusterDetector founderCheck;
    private final VacantAddressCaller vacantAddresses;
    private final MembershipFileWriter recorder;
    private final RootGroupMembershipProtocol protocol;
    private final ReachabilityProbe reachability;
    private final BackupSender backups;
    private final LastBackupTimeRecorder lastBackup;
    private final @Nullable BackupScheduler backupScheduler;

    private final DeferredRaftNodeReference node;
    private final RaftMemberComponents<C, R, S> root;

    private volatile @Nullable LostMemberRemover lostMembers;

    /** Starts a process's components and its root group. See {@link MemberStarter#start} for when this method returns. */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> ServerProcessComponents<C, R, S> start(
            MemberConfiguration<C, R, S> settings, World world) throws StartException, StorageException {
        return start(settings, world, MultiGroupStartupHooks.SINGLE);
    }

    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> ServerProcessComponents<C, R, S> start(
            MemberConfiguration<C, R, S> settings, World world, MultiGroupStartupHooks hosting)
            throws StartException, StorageException {
        List<String> advice = OpenPortGuard.check(settings, world);
        StartModeGuard startMode = new StartModeGuard(settings, world);
        startMode.logResolvedAddress();
        DataDirectory directory = open(settings, world.disk());
        MemberResources resources = newResources(settings, world, directory, hosting);
        boolean started = false;
        try {
            long deadlineNanos = world.clock().nanoTime() + settings.startTimeoutNanos();
            if (settings.certificateRoles && settings.channelCredentials != null) {
                settings.channelCredentials = CertificateRoles.checkingSigners(settings.channelCredentials);
            }
            MemberCertificateChecker certificate = new MemberCertificateChecker(
                    settings.serverCredentials, settings.channelCredentials, settings.certificateRoles, world.clock());
            DataDirectoryInitializer initializer = new DataDirectoryInitializer(
                    settings, world, resources.worker, directory, resources.lifecycle.stopped());
            ClusterIdentityFile file = initializer.prepare(deadlineNanos);
            if (settings.mode instanceof MemberConfiguration.Mode.Founders) {
                // Compute a new deadline, because waiting for the other initial members can take arbitrarily long, and
                // must not use up the time for joining.
                deadlineNanos = world.clock().nanoTime() + settings.startTimeoutNanos();
            }
            settings.kind = ApplicationKindCompatibility.moreSpecific(settings.kind, file.kind());
            settings.checkAutomaticRemoval(file.dialect());
            settings.joinRefusalWhileAlone = startMode.joinRefusalWhileAlone(file.dialect());
            CodecSchemaFile shape = new CodecSchemaFile(world.disk(), directory);
            shape.check(settings);
            RandomSource backoff = new SplittableRandom(world.random().nextLong())::nextInt;
            long startNonce = world.random().nextLong();
            ServerProcessComponents<C, R, S> host =
                    new ServerProcessComponents<>(settings, world, resources, directory, shape, certificate, hosting);
            host.advice.addAll(advice);
            hosting.assemble(host.root, resources, directory, host.network);
            host.watchForOwnRemoval(initializer.mayBeRemoved());
            host.run(backoff, startNonce, deadlineNanos);
            started = true;
            return host;
        } finally {
            if (!started) {
                resources.close("it did not start");
            }
        }
    }

    /** Opens and locks the data directory. */
    private static DataDirectory open(MemberConfiguration<?, ?, ?> settings, Disk disk)
            throws StartException, StorageException {
        Path path = settings.dataDirectory;
        if (path == null) {
            return DataDirectory.inMemory();
        }
        if (settings.isHost()) {
            return DataDirectory.openForHost(disk, path);
        }
        return settings.logStore == null ? DataDirectory.open(disk, path) : DataDirectory.openWithOtherLog(disk, path);
    }

    /**
     * Creates the threads and listeners of the process's first Raft group (the root group). Closing the returned object
     * unlocks the data directory.
     */
    private static MemberResources newResources(
            MemberConfiguration<?, ?, ?> settings,
            World world,
            DataDirectory directory,
            MultiGroupStartupHooks hosting) {
        try {
            CallbackDispatcher callbacks = new CallbackDispatcher(world.threads(), settings.callbackExecutor);
            String name = String.valueOf(directory.path().getFileName());
            return new MemberResources(settings, world.threads(), world.clock(), callbacks, name, () -> {
                try {
                    hosting.closeFiles();
                } finally {
                    directory.close();
                }
            });
        } catch (RuntimeException | Error e) {
            directory.close();
            throw e;
        }
    }

    private ServerProcessComponents(
            MemberConfiguration<C, R, S> settings,
            World world,
            MemberResources resources,
            DataDirectory directory,
            CodecSchemaFile shape,
            MemberCertificateChecker certificate,
            MultiGroupStartupHooks hosting)
            throws StorageException {
        this.settings = settings;
        this.world = world;
        this.hosting = hosting;
        this.directory = directory;
        this.certificate = certificate;

        lifecycle = resources.lifecycle;
        worker = resources.worker;
        timer = resources.timer;
        timing = resources.timing;
        GroupMemberIdentity identity =
                directory.member().withKind(settings.kind).identity();
        node = new DeferredRaftNodeReference(identity.id(), lifecycle);

        long firstSequence = world.random().nextLong();
        RaftifyLibraryLogFormat raftify =
                identity.dialect() == Dialect.RAFT_RS ? new RaftifyLibraryLogFormat(firstSequence) : null;
        LongFunction<@Nullable String> hints =
                id -> raftify == null ? directory.member().peers().get(id) : raftify.addressOf(id);
        contacts = new MemberAddressTracker(node, this::membership, directory, hints, network, worker, timing);
        MemberVersionRpc versionCall = new MemberVersionRpc(network, timer, timing);
        rollbackWindow = new RollbackWindow(settings, directory, worker, timing.clock());
        downgradeGuard = new DataDirectoryDowngradeGuard(
                settings.version(), directory, this::membership, rollbackWindow, versionCall, worker);
        versionRaiser = new ClusterMinimumVersionRaiser(downgradeGuard, versionCall, timing);
        versions = new MemberVersionTracker(
                settings,
                node,
                this::membership,
                directory,
                contacts,
                rollbackWindow,
                versionCall,
                worker,
                timer,
                timing);
        prober = new PresenceProber(settings, world);
        founderCheck = new DuplicateClusterDetector(
                settings,
                directory,
                prober,
                world.clock(),
                worker,
                node::hasReplayed,
                this::wasAlwaysAlone,
                lifecycle::stop);
        vacantAddresses = new VacantAddressCaller(
                settings,
                prober,
                directory,
                contacts,
                network,
                worker,
                id -> node.hasReplayed() && membership().table().removed().contains(id));

        RaftifyLeaderRequestForwarder forwarder = raftify == null ? null : newForwarder(raftify);
        ProcessWideServices.DialectRules dialect = raftify == null || forwarder == null
                ? new ProcessWideServices.DialectRules(
                        CoracleLogFormat.INSTANCE, hosting.leaderRules(), NonCoracleLeaderRequestForwarder.NONE)
                : new ProcessWideServices.DialectRules(raftify, new RaftifyMembershipPolicy(), forwarder);
        GroupStorage storage = new RootGroupStorage(settings, world, directory, shape, hosting);
        ProcessWideServices context = new RootContext(identity, dialect, storage);
        root = new RaftMemberComponents<>(settings, resources, node, context);

        recorder = new MembershipFileWriter(node, root.replica(), directory, contacts, lifecycle, worker, timing);
        protocol = raftify == null || forwarder == null ? nativeProtocol() : raftifyProtocol(raftify, forwarder);
        reachability = new ReachabilityProbe(node, contacts, network, protocol::lacksVote, timing);
        backups = new BackupSender(root.backups(), world.clock(), resources.backupWorker);
        lastBackup = new LastBackupTimeRecorder(
                directory, root.view()::members, network, resources.backupWorker, timer, timing);
        backupScheduler = settings.backupEvery.isZero() ? null : newBackupScheduler(identity);
        root.callbacks().forbidWaitsWhen(root.replica().tracker()::isInsideApply);
    }

    private BackupScheduler newBackupScheduler(GroupMemberIdentity identity) {
        BackupTarget target = settings.backupTarget != null
                ? settings.backupTarget
                : new DirectoryBackupTarget(
                        Objects.requireNonNull(settings.backupDirectory),
                        directory::usableBytes,
                        DirectoryBackupTarget.RESERVED_BYTES);
        return new BackupScheduler(
                target,
                settings,
                identity,
                node,
                () -> membership().table(),
                lastBackup,
                timer,
                world.clock(),
                world.threads()::runDetached);
    }

    private RootGroupMembershipProtocol nativeProtocol() {
        List<String> seeds = settings.seedAddresses();
        AddressAnnouncer announcer = new AddressAnnouncer(
                node, root.replica(), directory, root.view(), root.route(), network, worker, timing);
        return new LogBasedMembershipProtocol(
                root.replica(),
                directory,
                announcer,
                root.newPromotion(0),
                new PeerAddressRediscovery(
                        node,
                        root.replica(),
                        directory,
                        contacts,
                        root.view(),
                        root.removal(),
                        announcer,
                        worker,
                        timing,
                        seeds),
                new MovedMemberAddressFinder(node, root.replica(), contacts, root.route(), worker, timing, seeds),
                root.removal(),
                settings.learner,
                settings.isHost());
    }

    private RaftifyLeaderRequestForwarder newForwarder(RaftifyLibraryLogFormat format) {
        return new RaftifyLeaderRequestForwarder((id, address) -> new RaftifyLeaderProxy(
                node, root.replica(), directory, contacts, timer, timing, format, id, network.raftService(address)));
    }

    private RootGroupMembershipProtocol raftifyProtocol(
            RaftifyLibraryLogFormat format, RaftifyLeaderRequestForwarder forwarder) {
        // Wait one request timeout before asking to be promoted to a voter, because the join request already asks for
        // that. A separate request is needed only if the join added this member as a learner and then failed.
        LearnerPromoter promotion = root.newPromotion(timing.requestNanos());
        return new RaftifyMembershipProtocol(
                node,
                root.replica(),
                directory,
                promotion,
                root.removal(),
                recorder,
                new AddressDiscovery(
                        node, root.replica(), directory, contacts, root.view(), format, network, worker, timing),
                new MemberRemovalDetector(
                        node, root.replica(), contacts, root.removal(), worker, network, timing.electionNanos()),
                forwarder,
                network,
                worker,
                timing,
                format);
    }

    private Membership membership() {
        return root.replica().membership();
    }

    private boolean wasAlwaysAlone() {
        MemberTable table = membership().table();
        return table.members().size() <= 1 && table.removed().isEmpty();
    }

    private void run(RandomSource backoff, long startNonce, long deadlineNanos)
            throws StartException, StorageException {
        RaftNodeStarter nodeStart = root.prepare();
        Network bound = bind(directory.member(), backoff);
        network.set(bound);
        StopReason early = lifecycle.stopReason();
        if (early != null) {
            // The member was stopped during its start. The shutdown code may have run before the network existed, so
            // close the network here.
            bound.close();
            throw BlockingWaitUtils.stoppedDuringStart(early);
        }
        ClusterIdentityFile file = directory.change(known -> known.withAddress(advertisedAddress(known, bound)));
        bound.advertise(file.address());
        certificate.watch(file.id(), file.address(), worker);
        bound.tellStarts(directory.recordStart(startNonce));
        rollbackWindow.start();
        downgradeGuard.requireNoOlderPeer(world.threads(), lifecycle.stopped());

        ReplicatedState<C, R> replica = root.replica();
        MembershipObserver observer = new MembershipObserver(
                node.id(), contacts, network, protocol, recorder, downgradeGuard, root.observer());
        replica.begin(
                settings.isHost()
                        ? Membership.requiring(CompatibilityVersion.ofHosts(false))
                        : protocol.initialMembership(file),
                current -> {
                    hosting.onMembership(current);
                    observer.onMembership(current);
                });
        StartupLogger startupLog = new StartupLogger(root, worker, timing);
        startupLog.logSummary(directory.member());
        vacantAddresses.start(timing);
        new MemberStarter(
                        nodeStart,
                        node,
                        root.view(),
                        protocol,
                        recorder.membershipApplied(),
                        lifecycle,
                        network,
                        worker,
                        timing,
                        world.threads(),
                        directory,
                        founderCheck,
                        hosting::onNodeStarted)
                .start(settings, new StartModeGuard(settings, world).firstStartWait(), deadlineNanos);
        versions.poll();
        startupLog.logWhenReady(world);
        watchForLostMembers();
        if (file.kind().isEmpty()) {
            ApplicationKindRecorder.watch(replica.replayedKind(), settings.kind, node, directory, worker);
        }
        if (file.dialect() == Dialect.NATIVE) {
            new RequiredVersionActivator(CompatibilityVersion.LEVEL_10, node, replica, root.gate(), worker, timing)
                    .poll();
            new RequiredVersionActivator(CompatibilityVersion.LEVEL_11, node, replica, root.gate(), worker, timing)
                    .pollWhen(this::haveRollbackWindowsEnded);
        }
        if (settings.isOnDisk()) {
            new RequiredVersionActivator(CompatibilityVersion.CHECKPOINTS, node, replica, root.gate(), worker, timing)
                    .poll();
        }
    }

    private CompletableFuture<Boolean> haveRollbackWindowsEnded() {
        if (directory.member().floor().covers(CompatibilityVersion.LEVEL_11)) {
            // An interrupted raise has already ruled out this member's rollback, so finish it.
            return CompletableFuture.completedFuture(true);
        }
        LeaderTaskContext local = root.taskContext();
        return local != null && rollbackWindow.remaining().isZero()
                ? versionRaiser.haveWindowsEnded(local)
                : CompletableFuture.completedFuture(false);
    }

    /** Lets this member ask for a restart after an automatic removal, provided that it would then rejoin. */
    private void watchForOwnRemoval(boolean mayBeRemoved) {
        Duration wait = settings.removeLostAfter;
        if (wait != null && settings.mayRejoin() && !settings.requireData) {
            IsolationTracker isolation = new IsolationTracker(node, worker, timing, wait, mayBeRemoved);
            root.removal().setIsolationTracker(isolation);
            isolation.poll();
        }
    }

    private void watchForLostMembers() {
        Duration wait = settings.removeLostAfter;
        LeaderTaskContext local = root.taskContext();
        if (wait != null && local != null) {
            LostMemberRemover remover =
                    new LostMemberRemover(local, reachability, worker, timing, wait, settings.minimumMembers, advice);
            lostMembers = remover;
            remover.poll();
        }
    }

    /** Opens the port. Calls may arrive even before this returns. */
    private Network bind(ClusterIdentityFile file, RandomSource backoff) throws StartException {
        ReplicatedState<C, R> replica = root.replica();
        CopiedDirectoryDetector copies = new CopiedDirectoryDetector(contacts, directory, lifecycle, worker, timing);
        MemberConnectionAdmission admission = new MemberConnectionAdmission(
                node, settings, replica, directory, contacts, copies, lifecycle, root.calls(), world.clock());
        RpcTable table = root.calls();
        admission.serveIdentity(worker);
        table.on(ReachabilityProbe.RPC, reachability::handle);
        table.on(MemberVersionRpc.RPC, downgradeGuard::handle);
        table.on(LastBackupTracker.RPC, lastBackup::handle);
        hosting.addRpcs(table, backups);
        World.Binding binding = new World.Binding(
                file.id(),
                file.clusterId(),
                file.incarnation(),
                file.dialect(),
                settings.raftAddress,
                root.transfers(),
                settings.maxSnapshotTransfers,
                settings.snapshotBytesPerSecond,
                backoff,
                admission,
                new PeerConnectionObserver(
                        replica,
                        contacts,
                        copies,
                        versions,
                        founderCheck,
                        vacantAddresses,
                        root.removal(),
                        lifecycle,
                        worker,
                        settings.storageObserver),
                new RootGroupCallHandler(table, settings),
                settings.isHost()
                        ? null
                        : new RaftifyGrpcRequestHandler<>(
                                node,
                                replica,
                                root.view(),
                                root.route(),
                                root.gate(),
                                protocol,
                                root.status(),
                                root.snapshots(),
                                worker,
                                settings),
                settings.serverCredentials,
                settings.channelCredentials);
        try {
            return settings.isHost()
                    ? world.networks().bindHost(binding)
                    : world.networks().bind(binding);
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.ADDRESS,
                    settings.name("raftAddress") + ": " + e.getMessage()
                            + ". It must be an address of this machine, with a free port",
                    e);
        }
    }

    private String advertisedAddress(ClusterIdentityFile file, Network bound) {
        if (settings.advertiseAddress != null) {
            return settings.advertiseAddress;
        }
        if (settings.mode instanceof MemberConfiguration.Mode.Listed listed) {
            // Advertise the address from the configured member list, which all members share, rather than the bind
            // address.
            for (Member member : listed.members()) {
                if (member.id() == file.id()) {
                    return member.address();
                }
            }
        }
        return bound.boundAddress();
    }

    public RaftMemberComponents<C, R, S> root() {
        return root;
    }

    /** Provides the process's components to its root group. */
    private final class RootContext implements ProcessWideServices {
        private final GroupMemberIdentity identity;
        private final DialectRules dialect;
        private final GroupStorage storage;

        RootContext(GroupMemberIdentity identity, DialectRules dialect, GroupStorage storage) {
            this.identity = identity;
            this.dialect = dialect;
            this.storage = storage;
        }

        @Override
        public GroupMemberIdentity identity() {
            return identity;
        }

        @Override
        public DialectRules dialect() {
            return dialect;
        }

        @Override
        public MembershipProtocol protocol() {
            return protocol;
        }

        @Override
        public RandomGenerator random() {
            return world.random();
        }

        @Override
        public GroupStorage storage() {
            return storage;
        }

        @Override
        public GroupAddressBook contacts() {
            return contacts;
        }

        @Override
        public Caller caller() {
            return network;
        }

        @Override
        public Transport transport() {
            return network.transport();
        }

        @Override
        public MemberVersionProvider versions() {
            return versions;
        }

        @Override
        public RaiseMinimumVersionTask.Leader versionRaise() {
            return versionRaiser;
        }

        @Override
        public NewMemberCompatibilityCheck newcomers() {
            return downgradeGuard;
        }

        @Override
        public List<String> removalWarnings() {
            LostMemberRemover remover = lostMembers;
            return remover == null ? List.of() : remover.warnings();
        }

        @Override
        public long automaticRemovals() {
            LostMemberRemover remover = lostMembers;
            return remover == null ? 0 : remover.removals();
        }

        @Override
        public List<String> identityWarnings() {
            return founderCheck.warnings();
        }

        @Override
        public List<String> certificateWarnings() {
            return certificate.warnings();
        }

        @Override
        public List<String> advice() {
            return advice;
        }

        @Override
        public HostedGroupsStatus hostedGroups() {
            return hosting.groups();
        }

        @Override
        public Optional<Instant> certificateExpiry() {
            return certificate.expiry();
        }

        @Override
        public LastBackupTracker lastBackup() {
            return lastBackup;
        }

        @Override
        public boolean isRehearsal() {
            return membership().table().isRehearsal(identity.clusterId());
        }

        @Override
        public Optional<BackupScheduler> backupScheduler() {
            return Optional.ofNullable(backupScheduler);
        }

        @Override
        public void disconnect() {
            try (prober;
                    vacantAddresses) {
                hosting.stopGroups();
            } finally {
                network.close();
            }
        }

        @Override
        public void closeBackups() {
            backups.close();
        }
    }
}
