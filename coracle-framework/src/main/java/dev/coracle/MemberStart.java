package dev.coracle;

import dev.coracle.node.Disk;
import dev.coracle.node.Failure;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.RestoreException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The start of a member, in its order: the directory says which member it is, the port is bound, the other first members
 * confirm its id where they have to, the node runs, and the cluster adds it if it joins.
 */
final class MemberStart<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /** How often a node that should lead looks whether it can ask for votes, ten times a tick. */
    private static final int CAMPAIGNS = 1_000;

    private final Engine<C, R, S> engine;
    private final Settings<C, R, S> settings;
    private final World world;
    private final DataDirectory directory;

    /** Done when the applier has restored the newest snapshot, if there is one. */
    private final CompletableFuture<Done> restored = new CompletableFuture<>();

    MemberStart(Engine<C, R, S> engine, Settings<C, R, S> settings, World world, DataDirectory directory) {
        this.engine = engine;
        this.settings = settings;
        this.world = world;
        this.directory = directory;
    }

    /** Opens and locks the directory of a member. */
    static DataDirectory open(Settings<?, ?, ?> settings, Disk disk) throws StartException, StorageException {
        Path path = settings.dataDirectory;
        if (path == null) {
            return DataDirectory.inMemory();
        }
        return settings.logStore == null ? DataDirectory.open(disk, path) : DataDirectory.openWithOtherLog(disk, path);
    }

    /** Returns when the member takes part, or when only others keep it from that. */
    void start() throws StartException, StorageException {
        long deadlineNanos = engine.nanoTime() + settings.startTimeoutNanos();
        ClusterFile file = new DirectorySetup(settings, world, engine.worker(), directory).prepare(deadlineNanos);
        Stores stores = Stores.open(settings, world, directory);
        Network network = bind(file, stores);
        file = directory.change(known -> known.withAddress(advertisedAddress(known, network)));
        network.advertise(file.address());
        network.tellStarts(directory.noteStart(world.random().nextLong()));
        MembershipProtocol protocol = engine.begin(file.newRules(world.random().nextLong()), file);
        Engine.LOG.info(
                "{} of cluster \"{}\" starts at {} in {}",
                Member.nameOf(file.id()),
                file.clusterName(),
                file.address(),
                directory.path());
        if (protocol.needsConfirmation(file)) {
            runConfirmed(file, stores, protocol);
        } else {
            run(stores, protocol);
            awaitRestored();
        }
        if (engine.file().state() == ClusterFile.State.JOINING) {
            join(protocol, deadlineNanos);
        }
    }

    private Network bind(ClusterFile file, Stores stores) throws StartException {
        PeerRequests<C, R> requests = new PeerRequests<>(engine, settings, directory);
        World.Binding binding = new World.Binding(
                file.id(),
                file.clusterId(),
                file.incarnation(),
                file.dialect(),
                settings.raftAddress,
                stores.snapshots(),
                settings.maxSnapshotTransfers,
                settings.snapshotBytesPerSecond,
                engine.randomSource(),
                requests,
                engine,
                requests,
                new RaftifyService<>(engine, settings),
                settings.serverCredentials,
                settings.channelCredentials);
        try {
            return engine.bind(binding);
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.ADDRESS,
                    settings.name("raftAddress") + ": " + e.getMessage()
                            + ". It must be an address of this machine, with a port on which nothing else listens",
                    e);
        }
    }

    private String advertisedAddress(ClusterFile file, Network network) {
        if (settings.advertiseAddress != null) {
            return settings.advertiseAddress;
        }
        if (settings.mode instanceof Settings.Mode.Listed listed) {
            // The list that all members share gives the address, whatever this member listens on.
            for (Member member : listed.members()) {
                if (member.id() == file.id()) {
                    return member.address();
                }
            }
        }
        return network.boundAddress();
    }

    /** Runs a first member once a majority of the others knows nothing against it; waits for what they say at once. */
    private void runConfirmed(ClusterFile file, Stores stores, MembershipProtocol protocol)
            throws StartException, StorageException {
        IdentityCheck check = IdentityCheck.begin(engine.network(), engine.worker(), world.clock(), file);
        CompletableFuture<Done> running = check.confirmed().thenApply(confirmed -> {
            try {
                run(stores, protocol);
                return confirmed;
            } catch (StorageException | StartException e) {
                throw new CompletionException(e);
            }
        });
        // With the worker's end nobody goes on with the round.
        await(world.threads(), CompletableFuture.anyOf(running, check.firstRound(), engine.stopped()));
        requireRunning();
        if (check.confirmed().isDone()) {
            result(running);
            awaitRestored();
        } else {
            Engine.LOG.info(
                    "{} waits for the other first members to confirm that its id is new", Member.nameOf(file.id()));
            var unused = running.whenComplete((done, failure) -> {
                if (failure != null) {
                    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
                    engine.stop(new StopReason(StopReason.Kind.FAILED, String.valueOf(cause.getMessage()), cause));
                }
            });
        }
    }

    /** Waits until the state is that of the newest snapshot: a member that cannot restore it has not started. */
    private void awaitRestored() throws StartException, StorageException {
        await(world.threads(), CompletableFuture.anyOf(restored, engine.stopped()));
        requireRunning();
    }

    private void watchRestore() {
        Objects.requireNonNull(engine.node()).staleRead(engine.nanoTime() + Long.MAX_VALUE / 2, new Reply<>() {
            @Override
            public void done(Long index) {
                engine.machine().keepFirstState();
                restored.complete(Done.DONE);
            }

            @Override
            public void failed(Failure failure) {
                // Without a deadline it fails with the node alone, whose reason follows.
            }
        });
    }

    /** Throws what has stopped the node while it started, if anything has. */
    private void requireRunning() throws StartException, StorageException {
        StopReason why = engine.stopReason();
        if (why == null || why.kind() == StopReason.Kind.REMOVED) {
            // That it was removed while it was down is no failure of the start, however soon the others tell it.
            return;
        }
        if (why.cause() instanceof RestoreException failure) {
            throw new StartException(StartException.Kind.CONTRADICTION, why.text(), failure.getCause());
        }
        if (why.cause() instanceof StorageException storage) {
            throw storage;
        }
        throw new StartException(
                StartException.Kind.REFUSED, "the node stopped while it started: " + why.text(), why.cause());
    }

    private void run(Stores stores, MembershipProtocol protocol) throws StorageException, StartException {
        ClusterFile file = engine.file();
        boolean fresh = file.state() == ClusterFile.State.NEW;
        if (!fresh && !directory.holdsLog()) {
            throw new StorageException(
                    "the log in " + directory.log() + " is missing, and with it what " + Member.nameOf(file.id())
                            + " voted for and acknowledged. Put it back if it was moved, but no older copy, and use the kind"
                            + " of log that it had before; or remove the node from its cluster and let it join again with"
                            + " an empty directory");
        }
        engine.run(stores, config(file, protocol));
        watchRestore();
        if (leadsFirst(file, fresh)) {
            engine.worker().execute(() -> campaign(CAMPAIGNS));
        }
        protocol.start();
    }

    private NodeConfig config(ClusterFile file, MembershipProtocol protocol) {
        NodeConfig.Builder builder = NodeConfig.builder();
        protocol.configure(builder, file);
        if (settings.dataDirectory == null) {
            // Snapshots bound a log in memory, and cost no disk.
            builder.snapshotGrowthPercent(0);
        }
        if (settings.snapshotEntries > 0) {
            builder.snapshotEntries(settings.snapshotEntries);
        }
        if (settings.snapshotBytesGiven) {
            builder.snapshotBytes(settings.snapshotBytes);
        }
        return builder.id(file.id())
                .priority(settings.priority)
                .tickNanos(engine.tickNanos())
                .electionTicks(settings.electionTicks)
                .heartbeatTicks(settings.heartbeatTicks)
                .snapshotIntervalNanos(settings.snapshotInterval.toNanos())
                .catchUpEntries(settings.catchUpEntries)
                // The framework's own commands are small, and must fit, too.
                .maxProposalBytes(Math.max(settings.maxEntryBytes, 4_096)
                        + engine.replica().rules().overheadBytes())
                .maxPendingBytes(settings.maxPendingBytes)
                .clock(world.clock())
                .observer(engine)
                .storageObserver(settings.storageObserver, world.clock())
                .build();
    }

    private static boolean leadsFirst(ClusterFile file, boolean fresh) {
        boolean alone = file.state() != ClusterFile.State.JOINING
                && file.peers().size() == 1
                && file.peers().containsKey(file.id());
        boolean chosen = file.firstMembers().stream()
                .anyMatch(first -> first.id() == file.id() && first.role() == Member.Role.LEADER);
        return alone || (fresh && chosen);
    }

    /** Does not wait for a timeout. The core refuses while it has not applied what it knows of the members. */
    private void campaign(int more) {
        RaftNode running = engine.node();
        if (running == null || engine.hasStopped() || more == 0) {
            return;
        }
        NodeView view = running.view();
        if (view.leader() == RawNode.NONE && view.role() == RoleName.FOLLOWER) {
            long tickNanos = engine.tickNanos();
            boolean knowsMembers =
                    view.applied() > 0 || engine.replica().membership().table().member(engine.id()) != null;
            if (knowsMembers && view.applied() >= view.commit()) {
                running.campaign(engine.nanoTime() + tickNanos, new Engine.Ignored<>());
            }
            engine.schedule(() -> campaign(more - 1), Math.max(1, tickNanos / 10));
        }
    }

    /** Has the cluster add this member, and waits until its own log says so. */
    private void join(MembershipProtocol protocol, long deadlineNanos) throws StartException, StorageException {
        // Also those that this start names: all others may have moved since it began to join.
        List<String> addresses = Stream.concat(
                        engine.contacts().others().stream(), engine.settings().namedAddresses().stream())
                .distinct()
                .toList();
        CompletableFuture<Done> taken = protocol.join(engine.file(), addresses, deadlineNanos);
        CompletableFuture<Done> applied = engine.membershipApplied();
        // Its own log may say so although the answer got lost.
        var unusedMember = applied.thenAccept(taken::complete);
        var unusedStop = engine.stopped()
                .thenAccept(why -> taken.completeExceptionally(new StartException(
                        StartException.Kind.REFUSED, "the node stopped while it joined: " + why.text(), why.cause())));
        result(taken);
        Engine.LOG.info("{} has joined", Member.nameOf(engine.id()));
        awaitUntil(applied, deadlineNanos);
        awaitUntil(protocol.promoted(), deadlineNanos);
        requireRunning();
    }

    /** Waits for a part of joining that goes on after the start if its time is over. */
    private void awaitUntil(CompletableFuture<Done> part, long deadlineNanos) throws StartException, StorageException {
        CompletableFuture<Done> over = part.copy();
        var unused = engine.stopped().thenAccept(why -> over.complete(Done.DONE));
        engine.schedule(() -> over.complete(Done.DONE), Math.max(0, deadlineNanos - engine.nanoTime()));
        result(over);
    }

    private <T> T result(CompletableFuture<T> future) throws StartException, StorageException {
        await(world.threads(), future);
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof StartException start) {
                throw start;
            }
            if (e.getCause() instanceof StorageException storage) {
                throw storage;
            }
            throw new IllegalStateException("the start failed", e.getCause());
        }
    }

    /** Waits for a part of a start. */
    static void await(World.Threads threads, CompletableFuture<?> future) throws StartException {
        try {
            threads.await(future);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException(StartException.Kind.UNREACHABLE, "the start was interrupted", e);
        }
    }
}
