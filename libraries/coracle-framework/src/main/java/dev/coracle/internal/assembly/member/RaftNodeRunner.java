package dev.coracle.internal.assembly.member;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.effects.Effects;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.application.ExceptionCatchingStorageObserver;
import dev.coracle.internal.foundation.application.ResettableStateMachine;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.InitialSnapshotMarkerFile;
import dev.coracle.internal.requests.local.MemberFailureMessageBuilder;
import dev.coracle.internal.requests.local.MemberLifecycle;
import dev.coracle.internal.requests.local.MemberStores;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.internal.state.machine.ApplicationKindDetector;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.internal.state.machine.RunningCommandTracker;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.internal.state.machine.SnapshotStubGuard;
import dev.coracle.node.Clock;
import dev.coracle.node.KeptState;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.RestoreException;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.node.host.NodeLeadership;
import dev.coracle.raft.Entry;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Configures and runs a member's {@link RaftNode}, and closes its threads and its log. */
final class RaftNodeRunner {
    private static final int CREATION_ELECTION_TIMEOUTS = 30;

    private final MemberConfiguration<?, ?, ?> settings;
    private final ProcessWideServices context;
    private final MemberStores stores;
    private final ReplicatedState<?, ?> replica;
    private final ResettableStateMachine<?, ?> machine;
    private final DeferredRaftNodeReference node;
    private final RaftObserver observer;
    final SchemaComponents schemas;
    private final Function<List<Long>, CompletableFuture<Long>> successorProbe;
    private final MemberLifecycle lifecycle;
    private final World.Threads threads;
    private final Clock clock;

    // The following fields are guarded by this.
    private @Nullable LogStore log;
    private @Nullable AutoCloseable agents;
    private boolean usesMachine;
    private boolean logClosed;

    RaftNodeRunner(
            MemberConfiguration<?, ?, ?> settings,
            ProcessWideServices context,
            MemberStores stores,
            ReplicatedState<?, ?> replica,
            ResettableStateMachine<?, ?> machine,
            DeferredRaftNodeReference node,
            RaftObserver observer,
            SchemaComponents schemas,
            Function<List<Long>, CompletableFuture<Long>> successorProbe,
            MemberLifecycle lifecycle,
            World.Threads threads,
            Clock clock) {
        this.settings = settings;
        this.context = context;
        this.stores = stores;
        this.replica = replica;
        this.machine = machine;
        this.node = node;
        this.observer = observer;
        this.schemas = schemas;
        this.successorProbe = successorProbe;
        this.lifecycle = lifecycle;
        this.threads = threads;
        this.clock = clock;
    }

    /** Opens the log and starts the node. Called once. */
    synchronized void run() throws StorageException, StartException {
        // A state with checkpoints needs no marker, because a replay never finds the files of an earlier start.
        InitialSnapshotMarkerFile marker =
                settings.isOnDisk() ? null : context.storage().initialSnapshotMarker();
        if (lifecycle.hasStopped()) {
            RaftNodeStarter.requireRunning(lifecycle);
            throw new StartException(StartException.Kind.REFUSED, "the member was closed during startup");
        }
        SkippedEntryMarkerFiles skipFiles = context.storage().skipFiles();
        List<Long> skipped = new ArrayList<>(skipFiles == null ? List.of() : skipFiles.indexes());
        settings.skippedEntries.forEach(entry -> skipped.add(entry.index()));
        boolean skips = context.identity().dialect() == Dialect.NATIVE && !skipped.isEmpty();
        KeptState kept = stores.machine().findKept(context.identity(), skipped);
        NodeConfig config = config(marker, kept);
        LogStore opened = stores.log().open();
        log = opened;
        RaftNode started = new RaftNode(
                config,
                opened,
                stores.snapshots(),
                skips ? new SkippedEntryMarkingTransport(context.transport(), replica.skips()) : context.transport(),
                replica,
                new SplittableRandom(context.random().nextLong())::nextInt,
                replica.format().changes());
        started.onFailure(this::onFailure);
        NodeLeadership.setSuccessorProbe(started, successorProbe);
        boolean isFounder = context.protocol().isFounder();
        machine.begin(started.view().applied() > 0, !isFounder);
        usesMachine = true;
        boolean founds = isFounder
                && started.view().term() <= 1
                && started.view().commit() <= Math.max(1, context.protocol().bootstrapEntries());
        if (founds && !settings.group.isEmpty()) {
            stores.machine().onFoundingOnHost();
        }
        if (!settings.isOnDisk() && settings.appliesApplicationRules()) {
            // The others may have elected a leader before an earlier start of this founder was refused.
            boolean isUnchanged =
                    founds || (started.view().applied() == 0 && marker != null && marker.isMarkedUnchanged());
            // A refused stub's copy of the initial state must not reach the corrected state machine.
            replica.stubs()
                    .watch(settings.machine, !isUnchanged ? null : marker == null ? () -> {} : marker::markUnchanged);
        }
        if (kept != null && started.view().applied() != kept.applied().index()) {
            replica.log().event("the state machine's files are not reused, because they do not match the log");
        }
        if (marker != null && usesInitialSnapshot() && isFounder) {
            if (started.view().term() == 0 && marker.readState() == null) {
                marker.create();
            } else if (started.view().applied() == 0 && !settings.hasWorkingDirectory()) {
                // A state machine with a working directory is not open yet, and will be opened in an empty one.
                restoreInitialState(marker);
            }
            if (marker.exists()) {
                machine.onInitialState(state -> {
                    if (!marker.writeState(state)) {
                        replica.stubs().onMissingCopy();
                    }
                });
                if (!settings.hasWorkingDirectory()) {
                    replica.stubs().expectCopy();
                }
            }
        }
        context.storage().markRunning(stores, started.view().term());
        if (skips && skipFiles != null) {
            skipFiles.update(
                    settings.skippedEntries,
                    context.identity().clusterId(),
                    started.view().commit());
            skipFiles.indexes().forEach(replica.skips()::inherit);
        }
        context.contacts().connectRecorded();
        node.set(started);
        context.transport().start(schemas.start(started));
        agents = threads.run(started, config, clock, lifecycle::fail);
    }

    /** Resets the state machine before a replay of the whole log, in case the member has lost its snapshots. */
    private void restoreInitialState(InitialSnapshotMarkerFile marker) throws StartException, StorageException {
        byte[] state = marker.readState();
        try {
            if (state != null) {
                schemas.member.observe(machine).restore(new ByteArrayInputStream(state));
            }
        } catch (IOException | RuntimeException e) {
            throw new StartException(
                    StartException.Kind.REFUSED,
                    "the member has no snapshot, and restoring its initial state has failed: "
                            + ApplicationCodeInvoker.describe(e),
                    e);
        }
    }

    @SuppressWarnings("ReferenceEquality") // Exceptions are compared by identity on purpose.
    private void onFailure(Throwable cause) {
        if (cause instanceof RestoreException
                && cause.getCause() instanceof EffectStateHandler.MismatchException mismatch) {
            lifecycle.fail(mismatch);
            return;
        }
        if (cause instanceof SnapshotStubGuard.StubException
                && cause.getCause() instanceof IOException restore
                && restore.getCause() instanceof StorageException storage) {
            // The member could not prepare the state machine's files for the trial.
            lifecycle.fail(storage);
            return;
        }
        RunningCommandTracker.Failed command = replica.tracker().failed();
        if (cause instanceof RestoreException || (command != null && command.type() == null)) {
            context.storage().schemaFile().onUndecodableData();
        }
        if (command == null
                || command.thrown() != cause
                || cause instanceof ResettableStateMachine.NotResetException
                || cause instanceof EffectStateHandler.MismatchException) {
            lifecycle.fail(cause);
        } else if (settings.hasWorkingDirectory() && cause instanceof UncheckedIOException) {
            lifecycle.stop(new StopReason(StopReason.Kind.FAILED, MemberFailureMessageBuilder.ofDisk(command), cause));
        } else {
            lifecycle.failAtCommand(
                    MemberFailureMessageBuilder.of(command, context.identity().clusterId(), settings.name("skipEntry")),
                    cause);
        }
    }

    /**
     * Returns whether the member begins with a snapshot. A host's catalogue and entities on disk need none, because
     * they always begin empty.
     */
    private boolean usesInitialSnapshot() {
        return !settings.isHost() && !(settings.isOnDisk() && settings.deciding() != null);
    }

    /**
     * Returns whether the first snapshot must wait. Besides the effects, two mistakes postpone it, because the snapshot
     * would make them permanent: a wrongly skipped entry, and the wrong application in a directory of an old release.
     */
    private boolean postponesSnapshot() {
        ApplicationKindDetector.Evidence data = replica.replayedKind().found().getNow(null);
        return !replica.effectsMayPin()
                || replica.skips().hasSkipped()
                || (data != null
                        && context.storage().lacksKind()
                        && !ApplicationKindCompatibility.match(settings.kind, data.kind()));
    }

    /**
     * Returns whether the first snapshot is taken only if an entry waits for it. Hosts create many groups together, so
     * the checkpoint of an empty replica is left until the creation is over.
     */
    private boolean defersSnapshot(long ageNanos) {
        boolean isNew =
                ageNanos < CREATION_ELECTION_TIMEOUTS * settings.tickInterval.toNanos() * settings.electionTicks;
        return stores.machine().awaitsMembers(replica.required())
                || (isNew && stores.machine().wasFoundedEmpty());
    }

    private NodeConfig config(@Nullable InitialSnapshotMarkerFile marker, @Nullable KeptState kept)
            throws StorageException {
        NodeConfig.Builder builder = NodeConfig.builder();
        if (kept != null) {
            builder.keptState(kept);
        }
        if (usesInitialSnapshot()) {
            long startNanos = clock.nanoTime();
            builder.firstSnapshot(new InitialSnapshotPolicy(
                    context.identity().dialect(),
                    context.protocol().isFounder(),
                    marker == null || !marker.exists(),
                    this::postponesSnapshot,
                    () -> defersSnapshot(clock.nanoTime() - startNanos),
                    replica.stubs()::lacksCopy));
        }
        context.protocol().configure(builder);
        settings.budgets.configure(builder);
        if (settings.inMemory) {
            // Turn off the rule that postpones a snapshot while the log is small compared to the state. That rule saves
            // disk writes, which an in-memory member does not make. Frequent snapshots keep its log small.
            builder.snapshotGrowthPercent(0);
        }
        if (settings.snapshotEntries > 0) {
            builder.snapshotEntries(settings.snapshotEntries);
        }
        if (settings.snapshotBytesGiven) {
            builder.snapshotBytes(settings.snapshotBytes);
        }
        if (settings.catchUpEntriesGiven) {
            builder.catchUpEntries(settings.catchUpEntries);
        }
        int messageBytes = settings.group.isEmpty() ? 0 : Effects.MAX_MESSAGE_BYTES + MessagePayload.OVERHEAD_BYTES;
        return builder.id(node.id())
                .priority(settings.priority)
                .applicationRunning(settings.application::isRunning)
                .tickNanos(settings.tickInterval.toNanos())
                .electionTicks(settings.electionTicks)
                .heartbeatTicks(settings.heartbeatTicks)
                .snapshotIntervalNanos(settings.snapshotInterval.toNanos())
                .checkpoints(settings.isOnDisk())
                .maxProposalBytes(Math.max(settings.maxCommandBytes(), messageBytes)
                        + replica.format().overheadBytes())
                .maxPendingBytes(settings.maxTotalPendingBytes())
                .heapBytes(threads.heap().maxBytes())
                .clock(clock)
                .logPrefix(
                        settings.isHost()
                                ? "the list of groups: "
                                : replica.log().named(""))
                .observer(observer)
                .storageObserver(storageObserver(), clock)
                .build();
    }

    private StorageObserver storageObserver() {
        return !settings.group.isEmpty() && settings.storageObserver instanceof ExceptionCatchingStorageObserver guarded
                ? guarded.forGroup(settings.group)
                : settings.storageObserver;
    }

    /**
     * Reads applied entries, like {@link LogStore#read}. Used only for a replica on a multi-group host. The log of such
     * a replica stays readable until the replica is deleted.
     */
    synchronized List<Entry> read(long low, long high, long maxBytes) throws StorageException {
        return log == null
                ? List.of()
                : replica.skips().flaggedFor(0, log.read(MemberStores.GROUP, low, high, maxBytes));
    }

    /**
     * Stops the node's threads. If {@link #run} is in progress, this method waits for it. A later call to {@code run}
     * fails because the member has stopped.
     */
    synchronized void closeAgents() throws Exception {
        if (agents != null) {
            agents.close();
        }
    }

    synchronized void closeLog() throws StorageException {
        if (log != null) {
            log.close();
            logClosed = true;
        }
    }

    /** Keeps the state machine's files for the next start, if the member was closed without any failure. */
    synchronized void keepState() {
        RaftNode ended = node.get();
        SnapshotMetadata applied = ended == null ? null : ended.closedAt();
        StopReason reason = Objects.requireNonNull(lifecycle.stopReason());
        if (applied != null && logClosed && reason.kind() == StopReason.Kind.CLOSED && reason.cause() == null) {
            replica.keep(context.identity(), applied);
        }
    }

    /**
     * Releases the state machine and its files for use by another member. If a thread still hangs in the state machine,
     * the release is delayed until that thread returns.
     */
    synchronized void releaseMachine() {
        if (usesMachine) {
            RaftNode ended = node.get();
            if (ended != null && ended.hasAbandonedStateMachine()) {
                CompletableFuture<?> filesReleased = stores.machine().filesReleased();
                machine.abandon(filesReleased);
                context.storage().keepLockedUntil(filesReleased);
            }
            machine.end();
        }
    }
}
