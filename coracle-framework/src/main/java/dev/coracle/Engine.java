package dev.coracle;

import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RandomSource;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.transport.grpc.Handshake;
import dev.coracle.transport.grpc.RefusalCode;
import dev.coracle.transport.grpc.TransportListener;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's life: from its directory to a running node, what it tells others and hears from them, and its end. Small
 * things that may wait for the disk are done one after the other by a worker; nothing here blocks the node's threads.
 */
final class Engine<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements TransportListener, RaftObserver, Requests.Side {
    static final Logger LOG = LoggerFactory.getLogger(Raft.class);
    private static final long GROUP = 0;

    private final Settings<C, R, S> settings;
    private final World world;
    private final DataDirectory directory;
    private final World.Worker worker;
    private final MachineUse<C, R> machine;
    private final Replica<C, R> replica;
    private final Answers answers;
    private final RequestTimer timer;

    /** Has no callbacks of the application, so that {@link #awaitStopped} waits for none. */
    private final CompletableFuture<StopReason> stopped = new CompletableFuture<>();

    private final StopFuture stoppedForApplication;
    private final AtomicReference<@Nullable StopReason> reason = new AtomicReference<>();
    private final MemberRoute route = new MemberRoute(this);

    private final Listeners listeners;
    private final Contacts contacts = new Contacts(this);
    private final SecondCluster secondCluster;
    private final CopyCheck copies = new CopyCheck(this);
    private final MemberRequests requests;
    private final SnapshotRequests snapshotRequests;
    private final BackupSender backups;
    private final Events events = new Events();
    private final AtomicBoolean persisting = new AtomicBoolean();

    /** Done when this member's own log says that it is one, and the directory too. */
    private final CompletableFuture<Done> membershipApplied = new CompletableFuture<>();

    /** Until the start has begun, the rules of a dialect that keeps nothing beside the log. */
    private volatile MembershipProtocol protocol = new NativeMembership(this);

    private volatile long id;
    private volatile @Nullable Network network;
    private volatile @Nullable RaftNode node;
    private volatile boolean leaving;
    private volatile long leaderSinceNanos;

    /** Whether the state machine is this member's to use. */
    private volatile boolean usesMachine;

    private @Nullable LogStore log;
    private volatile @Nullable SnapshotStore snapshots;

    /** What the log said of the commit index when it was opened. */
    private volatile long recoveredCommit;

    private @Nullable AutoCloseable agents;

    /** What the last configuration was that somebody heard of. The applier's. */
    private Replica.Membership heard = Replica.Membership.NONE;

    private Engine(Settings<C, R, S> settings, World world, DataDirectory directory) {
        this.settings = settings;
        this.world = world;
        this.directory = directory;
        this.machine = new MachineUse<>(settings.machine, settings.applied);
        this.requests = new MemberRequests(this, world.disk());
        this.answers = new Answers(world.threads(), settings.callbackExecutor);
        this.stoppedForApplication = new StopFuture(answers);
        this.timer = new RequestTimer(
                world.threads().worker("coracle-timer-" + directory.path().getFileName(), this::onFailure));
        this.worker =
                world.threads().worker("coracle-worker-" + directory.path().getFileName(), this::onFailure);
        this.secondCluster = new SecondCluster(
                settings, directory, world.clock(), worker, this::hasReplayed, this::wasAlwaysAlone, this::stop);
        this.snapshotRequests =
                new SnapshotRequests(this::local, this::members, route, settings.requestTimeout, electionNanos());
        World.Worker backupWorker =
                world.threads().worker("coracle-backup-" + directory.path().getFileName());
        this.backups = new BackupSender(
                new BackupSource(snapshotRequests, this::openSnapshot, this::file, world.clock(), backupWorker),
                world.clock(),
                backupWorker);
        this.listeners = new Listeners(
                this,
                settings.listeners,
                world.threads(),
                "coracle-listener-" + directory.path().getFileName());
        Function<? super S, String> stateText = settings.snapshotFormatter;
        this.replica = new Replica<>(
                machine,
                settings.commands,
                settings.results,
                settings.formatter,
                stateText == null ? null : () -> stateText.apply(settings.machine),
                this::onMembership,
                settings.olderMembers);
    }

    // ---- start

    /** Starts a member in a directory. */
    static <C, R extends @Nullable Object, S extends StateMachine<C, R>> Engine<C, R, S> start(
            Settings<C, R, S> settings, World world) throws StartException, StorageException {
        DataDirectory directory = MemberStart.open(settings, world.disk());
        Engine<C, R, S> engine = new Engine<>(settings, world, directory);
        boolean done = false;
        try {
            new MemberStart<>(engine, settings, world, directory).start();
            done = true;
            return engine;
        } finally {
            if (!done) {
                engine.stop(new StopReason(StopReason.Kind.CLOSED, "it did not start", null));
                engine.awaitStopped();
            }
        }
    }

    /** Opens the port. Other members' requests are answered from now on. */
    Network bind(World.Binding binding) throws IOException {
        id = binding.id();
        Network bound = world.networks().bind(binding);
        network = bound;
        return bound;
    }

    /** Sets by which rules entries are read and members found, and with which members the log begins. */
    MembershipProtocol begin(DialectRules rules, ClusterFile file) throws StartException {
        MembershipProtocol begun = rules.membership(this);
        replica.begin(rules, begun.firstMembership(file));
        protocol = begun;
        return begun;
    }

    /** Opens the log and lets the node run. Called by one thread, once. */
    synchronized void run(Stores stores, NodeConfig config) throws StorageException, StartException {
        if (hasStopped()) {
            throw new StartException(StartException.Kind.REFUSED, "the node was closed while it started");
        }
        LogStore opened = stores.log().open();
        log = opened;
        snapshots = stores.snapshots();
        RaftNode started = new RaftNode(
                config,
                opened,
                stores.snapshots(),
                network().transport(),
                replica,
                randomSource(),
                replica.rules().changes());
        recoveredCommit = started.view().commit();
        started.onFailure(this::onFailure);
        machine.begin(started.view().applied() > 0);
        usesMachine = true;
        ClusterFile file = file();
        if (file.state() == ClusterFile.State.NEW) {
            // From here on the node may vote, so that an empty log must never be taken for a new one again.
            directory.change(known ->
                    known.withState(known.isFirstMember() ? ClusterFile.State.MEMBER : ClusterFile.State.JOINING));
        }
        file.peers().forEach(this::setPeer);
        node = started;
        network().transport().start(started.inbound());
        agents = world.threads().run(started, config, world.clock(), this::onFailure);
    }

    RandomSource randomSource() {
        return new SplittableRandom(world.random().nextLong())::nextInt;
    }

    // ---- state, for requests

    long id() {
        return id;
    }

    Clock clock() {
        return world.clock();
    }

    /** The calendar's time, for people to read. */
    long timeMillis() {
        return world.timeMillis();
    }

    long nanoTime() {
        return world.clock().nanoTime();
    }

    /** When a request that begins now has to end. */
    long requestDeadlineNanos() {
        return nanoTime() + settings.requestTimeout.toNanos();
    }

    long tickNanos() {
        return settings.tickInterval.toNanos();
    }

    DataDirectory directory() {
        return directory;
    }

    RequestTimer timer() {
        return timer;
    }

    World.Worker worker() {
        return worker;
    }

    Replica<C, R> replica() {
        return replica;
    }

    Settings<C, R, S> settings() {
        return settings;
    }

    @Override
    public MemberRoute route() {
        return route;
    }

    Contacts contacts() {
        return contacts;
    }

    /** The node with what surrounds it; null as long as it does not run. */
    @Nullable
    LocalNode local() {
        RaftNode running = node;
        ClusterFile file = directory.file();
        return running == null || file == null
                ? null
                : new LocalNode(running, replica, file, network(), contacts, clock(), timer, electionNanos());
    }

    @Nullable
    RaftNode node() {
        return node;
    }

    ClusterFile file() {
        return Objects.requireNonNull(directory.file());
    }

    @Override
    public <T extends @Nullable Object> Promise<T> newPromise() {
        return answers.newPromise();
    }

    Network network() {
        return Objects.requireNonNull(network);
    }

    /** Why nothing can be done yet, or any more. */
    Failure notRunning() {
        StopReason why = reason.get();
        return why != null
                ? new Failure(Failure.Kind.STOPPED, RawNode.NONE, "the node has stopped: " + why.text())
                : new Failure(
                        Failure.Kind.NO_LEADER,
                        RawNode.NONE,
                        "the node waits for the other first members to confirm that its id is new");
    }

    /** The member that leads, as far as is known. */
    Optional<Member> leaderMember() {
        return Optional.ofNullable(leader(RawNode.NONE));
    }

    @Override
    public @Nullable Member leader(long told) {
        long leader = told == RawNode.NONE ? leader() : told;
        String address = leader == RawNode.NONE ? null : contacts.addressOf(leader);
        return address == null ? null : new Member(leader, address, Member.Role.LEADER);
    }

    @Override
    public byte[] wrap(byte[] command) {
        return replica.rules().wrap(command);
    }

    @Override
    public @Nullable Throwable failure() {
        StopReason why = reason.get();
        RaftNode running = node;
        return why != null ? why.cause() : running == null ? null : running.failure();
    }

    /** Who leads, as far as is known; {@link RawNode#NONE} if nobody is. */
    long leader() {
        RaftNode running = node;
        return running == null || hasStopped() ? RawNode.NONE : running.view().leader();
    }

    /** Does something after a while, unless the node has ended by then. */
    void schedule(Runnable task, long delayNanos) {
        worker.schedule(task, delayNanos);
    }

    /** Done when this member's own log says that it is one. */
    CompletableFuture<Done> membershipApplied() {
        return membershipApplied;
    }

    SnapshotRequests snapshotRequests() {
        return snapshotRequests;
    }

    BackupSender backups() {
        return backups;
    }

    Events events() {
        return events;
    }

    MachineUse<C, R> machine() {
        return machine;
    }

    CopyCheck copies() {
        return copies;
    }

    SecondCluster secondCluster() {
        return secondCluster;
    }

    /** What this member can be asked for, whoever leads. */
    MemberRequests requests() {
        return requests;
    }

    /** For how long the leader has been known that is known now. */
    Duration leaderFor() {
        return leader() == RawNode.NONE ? Duration.ZERO : Duration.ofNanos(nanoTime() - leaderSinceNanos);
    }

    MembershipProtocol protocol() {
        return protocol;
    }

    /** The term, as far as this node knows. */
    long term() {
        RaftNode running = node;
        return running == null ? 0 : running.view().term();
    }

    /** The members as last applied; before anything is applied, those that the directory remembers. */
    List<Member> members() {
        Replica.Membership now = replica.membership();
        long leader = leader();
        if (!now.table().members().isEmpty()) {
            return now.members(leader).stream()
                    .map(member -> {
                        String address = member.address().isEmpty() ? contacts.addressOf(member.id()) : null;
                        return address == null ? member : new Member(member.id(), address, member.role());
                    })
                    .toList();
        }
        ClusterFile file = directory.file();
        if (file == null) {
            // Listeners also hear of a start that fails before the directory is set up.
            return List.of();
        }
        List<Member> remembered = new ArrayList<>();
        file.peers()
                .forEach((peer, address) -> remembered.add(
                        new Member(peer, address, peer == leader ? Member.Role.LEADER : Member.Role.VOTER)));
        return List.copyOf(remembered);
    }

    /** Opens a snapshot of this member, which runs. */
    SnapshotStore.Source openSnapshot(SnapshotMetadata snapshot) throws StorageException {
        return Objects.requireNonNull(snapshots).open(GROUP, snapshot.id());
    }

    // ---- requests

    /** A number for a session: hardly one that another cluster has in the same place. */
    long newNonce() {
        // The log's index tells the sessions of one cluster apart, so that all of this node's may have the same.
        // Another cluster that begins with this directory keeps the incarnation.
        return file().incarnation() ^ file().clusterId();
    }

    long electionNanos() {
        return tickNanos() * settings.electionTicks;
    }

    @Override
    public void commandFailed(RaftException.Kind kind) {
        events.commandFailed(kind);
    }

    @Override
    public void readFailed() {
        events.readFailed();
    }

    // ---- what the core tells, on the loop

    @Override
    public void onRole(RoleName role, long term) {
        events.tookRole(role);
    }

    @Override
    public void onLeader(long leader, long term) {
        events.leaderChanged(leader);
        leaderSinceNanos = nanoTime();
        worker.execute(() -> {
            if (leader == RawNode.NONE) {
                LOG.info("{} knows no leader in term {}", Member.nameOf(id), term);
            } else if (leader == id) {
                LOG.info("{} leads in term {}", Member.nameOf(id), term);
            } else {
                LOG.info("{} follows {} in term {}", Member.nameOf(id), Member.nameOf(leader), term);
            }
            listeners.leaderChanged(leader, term);
            if (leader != RawNode.NONE) {
                protocol.leaderChanged();
                route.wakeAll();
                protocol.announce();
            }
        });
    }

    // ---- what the log tells, on the applier

    private void onMembership(Replica.Membership now) {
        MemberTable before = heard.table();
        boolean changed = !now.configuration().equals(heard.configuration());
        heard = now;
        Network net = network();
        now.table().members().forEach((other, known) -> {
            MemberTable.Known old = before.member(other);
            if (other != id
                    && !known.address().isEmpty()
                    && (old == null || !old.address().equals(known.address()))) {
                contacts.learnFromLog(other, known.address());
            }
        });
        for (long other : now.table().removed()) {
            if (other != id && !before.removed().contains(other)) {
                net.transport().removePeer(other);
            }
        }
        if (changed) {
            LOG.info("{}: members: {}", Member.nameOf(id), now.text());
        }
        contacts.membershipChanged(now.configuration());
        protocol.membershipChanged();
        listeners.changed();
        if (now.table().member(id) != null || now.table().removed().contains(id)) {
            persistSoon();
        }
    }

    /** Sets where another node is called. */
    void setPeer(long other, String address) {
        Network net = network;
        if (net == null) {
            return; // The other one was faster than the opening of the port.
        }
        try {
            net.transport().setPeer(other, address);
        } catch (IllegalArgumentException e) {
            // It came out of the log: whoever put it there was told too little, and no node must stop for it.
            LOG.warn("{} cannot be reached: {}", Member.nameOf(other), e.getMessage());
        }
    }

    /** Has the directory remember the members as they are now. */
    void persistSoon() {
        // Coalesced: what is written is the newest state, so one pass after the last change is enough.
        if (persisting.compareAndSet(false, true)) {
            worker.execute(this::persist);
        }
    }

    /** Tells whether all is applied that was known to be committed when the log was opened. */
    private boolean hasReplayed() {
        RaftNode running = node;
        return running != null && running.view().applied() >= recoveredCommit;
    }

    private boolean wasAlwaysAlone() {
        MemberTable table = replica.membership().table();
        return table.members().size() <= 1 && table.removed().isEmpty();
    }

    private void persist() {
        persisting.set(false);
        // Asked before the members are: what they are after the replay counts.
        boolean replayed = hasReplayed();
        MemberTable table = replica.membership().table();
        try {
            if (table.removed().contains(id) && !replayed) {
                // The log may take this member in again further on, after StoppedMember.beginNewCluster.
                schedule(this::persistSoon, electionNanos());
                return;
            }
            if (table.removed().contains(id)) {
                protocol.removalApplied();
                return;
            }
            SortedMap<Long, String> peers = ClusterFile.byId();
            table.members().keySet().forEach(other -> {
                String address = contacts.addressOf(other);
                peers.put(other, address == null ? "" : address);
            });
            directory.change(file -> {
                boolean joined = table.member(id) != null && file.state() == ClusterFile.State.JOINING;
                ClusterFile.State state = joined ? ClusterFile.State.MEMBER : file.state();
                return protocol.remember(file.withState(state).withPeers(peers), table);
            });
            if (table.member(id) != null) {
                membershipApplied.complete(Done.DONE);
                protocol.announce();
            }
        } catch (StorageException e) {
            onFailure(e);
        }
    }

    /**
     * Stops, since the others know this node no more. NB: the directory stays what it is, as its own log does not say so:
     * if the others are wrong, it goes on with the next start.
     */
    void forgotten(String text) {
        StopReason.Kind kind = leaving ? StopReason.Kind.LEFT : StopReason.Kind.REMOVED;
        stop(new StopReason(kind, Member.nameOf(id) + " is no member any more: " + text, null));
    }

    // ---- what other nodes tell

    @Override
    public void connected(long peer, long incarnation) {
        contacts.connected(peer);
        copies.connected(peer);
    }

    @Override
    public void disconnected(long peer) {
        contacts.disconnected(peer);
    }

    @Override
    public void mistaken(Handshake handshake) {
        worker.execute(() -> secondCluster.calledBy(handshake));
    }

    @Override
    public void misaddressed(Handshake handshake) {
        mistaken(handshake);
    }

    @Override
    public void refused(long peer, RefusalCode code, String text) {
        if (code == RefusalCode.REMOVED) {
            worker.execute(() -> {
                if (!replica.membership().table().removed().contains(peer)) {
                    removed(Member.nameOf(peer) + " says: " + text);
                }
            });
        } else if (code == RefusalCode.COPY || code == RefusalCode.RUNS_ELSEWHERE) {
            copies.refused(peer, code, text);
        }
    }

    @Override
    public void storageFailed(StorageException failure) {
        onFailure(failure);
    }

    @Override
    public void failed(Throwable error) {
        onFailure(error);
    }

    // ---- end

    /** Removes this node from the cluster, and ends it. */
    void leave(long deadlineNanos, Reply<Done> reply) {
        leaving = true;
        new Attempt<>(route, new MemberTasks.Remove(id), deadlineNanos, new Reply<Done>() {
                    @Override
                    public void done(Done done) {
                        worker.execute(() -> removed("its removal was acknowledged"));
                        answerWhenDown(deadlineNanos, reply);
                    }

                    @Override
                    public void failed(Failure failure) {
                        StopReason why = reason.get();
                        if (why != null && why.kind() == StopReason.Kind.LEFT) {
                            // Its own log was faster than the answer.
                            answerWhenDown(deadlineNanos, reply);
                        } else {
                            leaving = false;
                            reply.failed(failure);
                        }
                    }
                })
                .begin();
    }

    /** Answers when this member, which is removed, is down; at the deadline if its disk or its state machine delays that. */
    private void answerWhenDown(long deadlineNanos, Reply<Done> reply) {
        CompletableFuture<Boolean> down = stopped.thenApply(why -> true);
        timer.schedule(
                () -> {
                    // The timer is closed, which runs this early, only a moment before the member is down.
                    if (!timer.isClosed()) {
                        down.complete(false);
                    }
                },
                Math.max(0, deadlineNanos - nanoTime()));
        var unused = down.thenAccept(inTime -> {
            if (inTime) {
                reply.done(Done.DONE);
            } else {
                reply.failed(new Failure(
                        Failure.Kind.TIMED_OUT, RawNode.NONE, Member.nameOf(id) + " is removed, but is not down yet"));
            }
        });
    }

    /** Marks the directory and stops, now that this node is no member any more. The worker's. */
    void removed(String text) {
        if (hasStopped()) {
            return;
        }
        try {
            directory.change(file -> file.withState(ClusterFile.State.LEFT));
        } catch (StorageException e) {
            onFailure(e);
            return;
        }
        // What was asked for is the reason, whoever is the first to say that it is done.
        StopReason.Kind kind = leaving ? StopReason.Kind.LEFT : StopReason.Kind.REMOVED;
        String why = leaving ? "it left the cluster" : text;
        stop(new StopReason(kind, Member.nameOf(id) + " is no member any more: " + why, null));
    }

    void onFailure(Throwable cause) {
        stop(StopReason.failure(cause));
    }

    boolean hasStopped() {
        return reason.get() != null;
    }

    /** Why the node has stopped, or stops; null as long as it does not. */
    @Nullable
    StopReason stopReason() {
        return reason.get();
    }

    CompletableFuture<StopReason> stopped() {
        return stopped;
    }

    CompletableFuture<StopReason> stoppedForApplication() {
        return stoppedForApplication;
    }

    /** Waits for the end: files are open until then. */
    void awaitStopped() {
        awaitWhoeverInterrupts(stopped);
    }

    /** Waits, and leaves an interruption for later. */
    void awaitWhoeverInterrupts(CompletableFuture<?> future) {
        boolean interrupted = false;
        while (!future.isDone()) {
            try {
                world.threads().await(future);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Stops the node; the first reason counts. Returns at once, unless there is no memory for another thread. */
    void stop(StopReason why) {
        if (!reason.compareAndSet(null, why)) {
            return;
        }
        try {
            if (why.kind() == StopReason.Kind.FAILED) {
                LOG.error("{} stops: {}", Member.nameOf(id), why.text());
            } else if (id != RawNode.NONE) {
                LOG.info("{} stops: {}", Member.nameOf(id), why.text());
            }
            listeners.changed();
            world.threads().runToEnd("coracle-stop-" + Long.toUnsignedString(id), () -> shutDown(why));
        } catch (OutOfMemoryError e) {
            shutDown(why);
        }
    }

    private void shutDown(StopReason why) {
        try {
            synchronized (this) {
                closeQuietly(agents, why);
                closeQuietly(network, why);
                closeQuietly(log, why);
            }
            route.parked().forEach(attempt -> closeQuietly(() -> attempt.stop(notRunning()), why));
            worker.close();
            backups.close();
            if (usesMachine) {
                RaftNode ended = node;
                machine.end(ended != null && ended.hasAbandonedStateMachine());
            }
        } finally {
            // Whatever failed before: as long as it is locked, no other node of this process can have it.
            directory.close();
            closeQuietly(timer, why);
            reportEnd(why);
        }
    }

    private void reportEnd(StopReason why) {
        stoppedForApplication.publish(why);
        try {
            stopped.complete(why);
            listeners.changed();
        } finally {
            // Last, since callbacks may block. On this thread, since there may be no memory to hand them over.
            stoppedForApplication.settle();
        }
    }

    private static void closeQuietly(@Nullable AutoCloseable part, StopReason why) {
        if (part == null) {
            return;
        }
        try {
            part.close();
        } catch (Exception | OutOfMemoryError e) {
            // A log that failed says so once more; after anything else it is news.
            if (why.kind() != StopReason.Kind.FAILED) {
                LOG.warn("while stopping: {}", e.toString());
            }
        }
    }

    /** A reply to what nobody waits for. */
    static final class Ignored<T extends @Nullable Object> implements Reply<T> {
        @Override
        public void done(T result) {}

        @Override
        public void failed(Failure failure) {}
    }
}
