package dev.coracle.internal.hosts.replicas;

import dev.coracle.StopReason;
import dev.coracle.World;
import dev.coracle.internal.application.ApplicationCodeGuard;
import dev.coracle.internal.base.MemberLogger;
import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.catalogue.CatalogueGroupRecord;
import dev.coracle.internal.catalogue.CatalogueReplicaRecord;
import dev.coracle.internal.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.effects.leader.MessageRecipientLookup;
import dev.coracle.internal.effects.state.EffectSourceIdentity;
import dev.coracle.internal.hosts.root.SupportedGroupTypesQuery;
import dev.coracle.internal.local.FailureAdvice;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.EntryId;
import dev.coracle.wal.shared.HostStorage;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages this host's replica of one group. It starts, stops and deletes the replica as the group's catalogue row
 * changes. This work runs on a dedicated worker, since it calls application code and reads files. Thread-safe.
 */
public final class ReplicaSlot {
    private static final long RESTART_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long START_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final String name;
    private final long host;
    private final ReplicaFactory factory;
    private final SharedReplicaFiles files;
    private final MessageRecipientLookup recipients;
    private final GroupThreads threads;
    private final World.Worker worker;
    private final GroupClientHolder clients = new GroupClientHolder();

    /** The settings for starting the replica, or null if this host does not have the group's type. */
    private final @Nullable ReplicaStartSettings plan;

    /** The group's catalogue row, or null until the catalogue has the group. */
    private volatile @Nullable CatalogueGroupRecord row;

    /** The state of the replica. Modified only on the worker. */
    private volatile ReplicaSlotState state = new ReplicaSlotState.Vacant();

    /** The future for the replica's next start, or null if nobody is waiting for it. Guarded by {@code this}. */
    private @Nullable CompletableFuture<GroupEngine<?, ?, ?>> nextStart;

    /** Whether the catalogue has deleted the group. A new group with the same name gets a new slot. */
    private volatile boolean deleted;

    /**
     * Whether an earlier replica of this group stopped because this host's application was incompatible with the
     * group's log, and was then dropped because its move to this host was undone. Modified only on the worker.
     */
    private volatile boolean hasContradicted;

    /** Completes when the replica of a deleted group is down, with the voters that it last knew. */
    private final CompletableFuture<List<Long>> down = new CompletableFuture<>();

    /** Completes when the files of a deleted group's replica have been dropped. */
    private final CompletableFuture<VoidResult> dropped = new CompletableFuture<>();

    /**
     * Whether the host is stopping. Guarded by {@code this}. Replicas are started under the same lock, so that no
     * replica can start after the host has begun to wait for all replicas to stop.
     */
    private boolean closed;

    ReplicaSlot(
            String name,
            long host,
            @Nullable ReplicaStartSettings plan,
            ReplicaFactory factory,
            SharedReplicaFiles files,
            MessageRecipientLookup recipients) {
        this.name = name;
        this.host = host;
        this.plan = plan;
        this.factory = factory;
        this.files = files;
        this.recipients = recipients;
        threads = factory.threadsOf(name, plan == null ? null : plan.type());
        worker = threads.threads()
                .worker("coracle-start-" + name, thrown -> refuse(ApplicationCodeGuard.describe(thrown), thrown));
    }

    /** Updates the replica to match the group's row. Called with each catalogue state that has the group. */
    void follow(CatalogueGroupRecord current) {
        if (!current.equals(row)) {
            row = current;
            worker.execute(this::update);
        }
    }

    /** Stops the replica permanently and deletes its files. The future completes when both are done. */
    CompletableFuture<VoidResult> delete() {
        deleted = true;
        worker.execute(this::update);
        return dropped;
    }

    CompletableFuture<List<Long>> down() {
        return down;
    }

    private void update() {
        CatalogueGroupRecord current = Objects.requireNonNull(row);
        boolean ends = deleted;
        CatalogueReplicaRecord wanted = ends ? null : current.replicaOn(host);
        CatalogueReplicaRecord old = state.placed();
        if (old != null && (wanted == null || wanted.memberId() != old.memberId()) && !maybeEnd(old, wanted, ends)) {
            return;
        }
        if (ends) {
            // Also drop files from an earlier run, for which this slot may not have started a replica yet.
            Optional.ofNullable(current.replicaOn(host))
                    .filter(last -> old == null || last.key() != old.key())
                    .ifPresent(this::drop);
            down.complete(List.of());
            worker.close();
            dropped.complete(VoidResult.DONE);
            return;
        }

        if (state.placed() == null) {
            // This also clears an earlier failure to create the group.
            state = wanted == null ? new ReplicaSlotState.Vacant() : firstState(current, wanted);
        } else if (state instanceof ReplicaSlotState.GivenUp && !current.isMoving(host)) {
            state = state.withoutProblem();
        }
        if (wanted != null && state instanceof ReplicaSlotState.Starting) {
            start(current, wanted);
        }
    }

    private ReplicaSlotState firstState(CatalogueGroupRecord current, CatalogueReplicaRecord wanted) {
        return current.isMoving(host) && files.loadingMark(wanted.key()).exists()
                ? new ReplicaSlotState.GivenUp(
                        wanted,
                        "the new replica was given up, since its host has ended before it was loaded, possibly for lack of heap")
                : new ReplicaSlotState.Starting(wanted);
    }

    /**
     * Stops a replica that the catalogue no longer lists. If the replica is already down, deletes its files and returns
     * true. Otherwise schedules another update and returns false. The files are kept if a recovery restarts the group
     * from them.
     */
    private boolean maybeEnd(CatalogueReplicaRecord old, @Nullable CatalogueReplicaRecord successor, boolean ends) {
        StartedReplica last = state.started();
        if (last != null) {
            String reason = ends
                    ? "its group was deleted"
                    : successor == null
                            ? "its group no longer runs on this host"
                            : "another replica takes its place, as soon as its state machine has returned";
            last.lifecycle().stop(new StopReason(StopReason.Kind.REMOVED, reason, null));
            if (ends && last.lifecycle().stopped().isDone()) {
                down.complete(lastVoters());
            }
            CompletableFuture<?> pending = last.lifecycle().stopped().isDone()
                    ? last.storage().released()
                    : last.lifecycle().stopped();
            if (!pending.isDone()) {
                var unused = pending.whenComplete((done, failure) -> worker.execute(this::update));
                return false;
            }
        }
        if (successor == null || successor.key() != old.key()) {
            drop(old);
        }
        hasContradicted = successor == null
                && (status().contradictsLog() || status().withholdsEffects())
                && !lastVoters().contains(old.memberId());
        state = new ReplicaSlotState.Vacant();
        return true;
    }

    private synchronized void drop(CatalogueReplicaRecord replica) {
        if (!closed) {
            files.drop(replica.key());
        }
    }

    private void start(CatalogueGroupRecord current, CatalogueReplicaRecord wanted) {
        if (plan == null) {
            state = state.withProblem(SupportedGroupTypesQuery.MISSING_TYPE + " \""
                    + current.traits().type() + "\". Declare the group, and start the host again; its files are kept");
            return;
        }
        if (current.seedOf(wanted) != null && files.extent(wanted.key()).lastIndex() == 0) {
            refuse(
                    "the log from which the group was restored is gone, since this host has stopped meanwhile. Repeat the restore",
                    null);
            return;
        }
        MemberConfiguration<?, ?, ?> settings;
        try {
            settings = ApplicationCodeGuard.call(Supplier::get, plan.replicas());
        } catch (ApplicationCodeGuard.FailedException e) {
            refuse("its state machine or a listener cannot be created: " + e.getMessage(), e.thrown());
            return;
        }
        String conflict = current.traits()
                .conflict(new ImmutableGroupProperties(plan.type().name(), settings.kind, settings.isOnDisk()));
        if (conflict != null) {
            refuse("the group " + conflict, null);
            return;
        }
        synchronized (this) {
            if (!closed) {
                StartedReplica replica =
                        factory.start(current, wanted, settings, threads, recipients, this::isInTransit);
                state = new ReplicaSlotState.Started(wanted, replica, null);
                hasContradicted = false;
                announceStart();
                var unused = replica.lifecycle().stopped().thenAccept(reason -> onStopped(replica, reason));
            }
        }
    }

    private void onStopped(StartedReplica replica, StopReason reason) {
        if (reason.cause() instanceof IncomingReplicaCapacityGuard.NoRoomException) {
            var unused =
                    replica.storage().released().thenRun(() -> worker.execute(() -> release(replica, reason.text())));
        } else if (replica.lifecycle().suspectsFiles() && FailureAdvice.isTemporary(reason.cause())) {
            // Restart after a temporary failure, as a supervisor would restart a standalone member.
            worker.schedule(() -> restart(new CompletableFuture<>()), RESTART_PAUSE_NANOS);
        }
    }

    /**
     * Frees the heap of an incoming replica that was aborted. This does not wait for the move to be undone in the
     * catalogue, because that needs a majority of the hosts and may take a long time.
     */
    private void release(StartedReplica replica, String reason) {
        if (state instanceof ReplicaSlotState.Started last && last.started().equals(replica)) {
            state = new ReplicaSlotState.GivenUp(last.placed(), reason);
        }
    }

    /** Returns a future that completes with the running replica, or with the next one that starts. */
    public synchronized CompletableFuture<GroupEngine<?, ?, ?>> whenRunning() {
        CompletableFuture<GroupEngine<?, ?, ?>> future =
                Objects.requireNonNullElseGet(nextStart, CompletableFuture::new);
        nextStart = future;
        announceStart();
        return future;
    }

    private void announceStart() {
        GroupEngine<?, ?, ?> engine = running();
        if (nextStart != null && engine != null) {
            nextStart.complete(engine);
            nextStart = null;
        }
    }

    /** Records why the group cannot be created. Does nothing if it already exists. */
    void refuseIfMissing(String reason) {
        worker.execute(() -> {
            if (row == null) {
                state = state.withProblem(reason);
            }
        });
    }

    /** Records and logs why the replica cannot start. */
    private void refuse(String reason, @Nullable Throwable cause) {
        state = state.withProblem(reason);
        new MemberLogger(name).error("its replica does not start: {}", reason, cause);
    }

    /**
     * Restarts the replica if it has stopped. The future completes with the reason if it is still not running, and is
     * otherwise empty.
     */
    public CompletableFuture<Optional<String>> restart() {
        CompletableFuture<Optional<String>> outcome = new CompletableFuture<>();
        var unused = dropped.thenRun(() -> outcome.complete(Optional.of(status().whyNotRunning())));
        worker.execute(() -> restart(outcome));
        return outcome;
    }

    private void restart(CompletableFuture<Optional<String>> outcome) {
        StartedReplica last = state.started();
        if (last != null && last.lifecycle().hasStopped()) {
            if (!last.lifecycle().stopped().isDone()) {
                var unused = last.lifecycle().stopped().thenRun(() -> worker.execute(() -> restart(outcome)));
                return;
            }
            if (!last.storage().released().isDone()) {
                outcome.complete(Optional.of("the state machine of \"" + name
                        + "\" hangs, and may still write to its files; wait until it returns, or restart the process"));
                return;
            }
            state = new ReplicaSlotState.Starting(Objects.requireNonNull(state.placed()));
        }
        if (row != null) {
            state = state.withoutProblem();
            update();
        }
        var unused = after(StartedReplica::restored)
                .thenRun(() ->
                        outcome.complete(running() == null ? Optional.of(status().whyNotRunning()) : Optional.empty()));
    }

    /**
     * Returns a future that completes when the replica that the current row places here has restored its snapshot, or
     * has failed to start.
     */
    public CompletableFuture<?> whenStarted() {
        CompletableFuture<VoidResult> reached = new CompletableFuture<>();
        worker.execute(() -> awaitStart(reached));
        return CompletableFuture.anyOf(reached, dropped);
    }

    private void awaitStart(CompletableFuture<VoidResult> reached) {
        CatalogueReplicaRecord wanted = replicaRow();
        CatalogueReplicaRecord placed = state.placed();
        StartedReplica last = state.started();
        if (wanted == null || (placed != null && placed.memberId() == wanted.memberId())) {
            var unused = after(StartedReplica::restored).thenRun(() -> reached.complete(VoidResult.DONE));
        } else if (last != null
                && last.lifecycle().stopped().isDone()
                && !last.storage().released().isDone()) {
            // Stop waiting: the previous replica's state machine hangs, so this one cannot start.
            reached.complete(VoidResult.DONE);
        } else {
            worker.schedule(() -> awaitStart(reached), START_POLL_NANOS);
        }
    }

    /**
     * Returns a future that completes when the replica has reached the given stage of its startup. Pending catalogue
     * changes are processed first. If there is no replica afterward, the future completes without waiting.
     */
    CompletableFuture<VoidResult> after(Function<StartedReplica, CompletableFuture<?>> stage) {
        CompletableFuture<VoidResult> reached = new CompletableFuture<>();
        worker.execute(() -> {
            StartedReplica last = state.started();
            if (last == null) {
                reached.complete(VoidResult.DONE);
            } else {
                var unused = stage.apply(last).thenRun(() -> reached.complete(VoidResult.DONE));
            }
        });
        return reached;
    }

    /** Stops the replica permanently. The future completes when it is down. */
    synchronized CompletableFuture<?> close(StopReason reason) {
        closed = true;
        worker.close();
        StartedReplica last = state.started();
        if (last == null) {
            return CompletableFuture.completedFuture(VoidResult.DONE);
        }
        last.lifecycle().stop(reason);
        return last.lifecycle().stopped();
    }

    /** Returns the replica, or null if it is not running. */
    public @Nullable GroupEngine<?, ?, ?> running() {
        StartedReplica last = state.started();
        return last == null || last.lifecycle().hasStopped() ? null : last.engine();
    }

    /** Returns the replica, or null if it is not running or is {@linkplain #isInTransit in transit}. */
    public @Nullable GroupEngine<?, ?, ?> serving() {
        return isInTransit() ? null : running();
    }

    /**
     * Returns whether the replica is being moved to or from this host and is not the leader. It may then lag, or stop
     * at any moment.
     */
    private boolean isInTransit() {
        CatalogueGroupRecord current = row;
        return current != null && current.isMoving(host) && !leads();
    }

    boolean leads() {
        GroupEngine<?, ?, ?> engine = running();
        return engine != null && engine.node().leader() == engine.node().id();
    }

    /**
     * Returns whether this host's application is incompatible with the group's log. If an incoming replica revealed the
     * problem, the result stays true after that replica's move has been undone.
     */
    boolean contradictsLog() {
        return status().contradictsLog() || hasContradicted;
    }

    /**
     * Returns whether the replica is not running although nothing has failed. That is the case if the application
     * closed the replica. It is also the case if this host has never had the group's type, as during the rollout of a
     * release that adds the type.
     */
    boolean isIdleByChoice() {
        StartedReplica last = state.started();
        StopReason reason = last == null ? null : last.lifecycle().stopReason();
        return reason == null ? lacksType() && storedLog().lastIndex() == 0 : reason.kind() == StopReason.Kind.CLOSED;
    }

    public boolean lacksType() {
        return plan == null;
    }

    /** Returns false if the group runs only on other hosts. */
    public boolean concernsHost() {
        CatalogueGroupRecord current = row;
        return current == null || current.concerns(host);
    }

    /** Returns the latest view that the most recently started Raft node published, or null if none has run. */
    @Nullable
    NodeView lastView() {
        StartedReplica last = state.started();
        GroupEngine<?, ?, ?> engine = last == null ? null : last.engine();
        RaftNode node = engine == null ? null : engine.node().get();
        return node == null ? null : node.view();
    }

    /** Returns the member IDs of the voters in {@link #lastView}. */
    List<Long> lastVoters() {
        NodeView view = lastView();
        return view == null ? List.of() : view.configuration().voters();
    }

    /** Returns the facts about this replica that a recovery needs. */
    public ReplicaRecoveryInfo facts() {
        CatalogueGroupRecord current = row;
        CatalogueReplicaRecord replica = replicaRow();
        NodeView view = lastView();
        return current == null || replica == null
                ? ReplicaRecoveryInfo.NONE
                : new ReplicaRecoveryInfo(
                        current.clusterId(),
                        status().mayBeDamaged(),
                        view == null ? 0 : view.term(),
                        new EntryId(files.lastTerm(replica.key()), storedLog().lastIndex()),
                        lastVoters(),
                        "",
                        lastSource(),
                        view == null ? 0 : view.commit(),
                        view == null ? List.of() : view.configuration().votersOutgoing());
    }

    /** Checks whether the replica is running and has entries that are not yet on disk. */
    public CompletableFuture<Boolean> hasUnwrittenEntries(long deadlineNanos) {
        GroupEngine<?, ?, ?> engine = running();
        RaftNode node = engine == null ? null : engine.node().get();
        if (node == null) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        node.status(
                deadlineNanos,
                ReplyCallbacks.of(
                        status -> answer.complete(status.raft().unstableSize() > 0),
                        failure -> answer.complete(false)));
        return answer;
    }

    private long lastSource() {
        StartedReplica last = state.started();
        GroupEngine<?, ?, ?> engine = last == null ? null : last.engine();
        EffectSourceIdentity origin =
                engine == null ? null : engine.effects().state().origin();
        return origin != null && origin.active() ? origin.identity() : 0;
    }

    public boolean isDeleted() {
        return deleted;
    }

    /** Returns whether the catalogue places a replica on this host that is neither arriving nor leaving. */
    boolean isPlaced() {
        CatalogueGroupRecord current = row;
        CatalogueReplicaRecord replica = replicaRow();
        return current != null && replica != null && !replica.leaving() && !current.isMoving(host);
    }

    HostStorage.Extent storedLog() {
        CatalogueReplicaRecord replica = replicaRow();
        return replica == null ? HostStorage.Extent.EMPTY : files.extent(replica.key());
    }

    private @Nullable CatalogueReplicaRecord replicaRow() {
        CatalogueGroupRecord current = row;
        return current == null ? null : current.replicaOn(host);
    }

    public ReplicaSlotStatus status() {
        return new ReplicaSlotStatus(name, host, row, deleted, state);
    }

    public GroupClientHolder clients() {
        return clients;
    }

    public String name() {
        return name;
    }

    /** Returns the name of the group's type, from the catalogue or else from the declaration. */
    public String type() {
        CatalogueGroupRecord current = row;
        return current != null
                ? current.traits().type()
                : Objects.requireNonNull(plan).type().name();
    }

    public @Nullable CatalogueGroupRecord row() {
        return row;
    }

    GroupThreads threads() {
        return threads;
    }
}
