package dev.coracle.internal.hosts.replicas;

import dev.coracle.StopReason;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.root.SupportedGroupTypesQuery;
import dev.coracle.internal.requests.effects.MessageRecipientLookup;
import dev.coracle.internal.requests.local.MemberFailureMessageBuilder;
import dev.coracle.internal.state.effects.EventSourceIdentity;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.text.LogText;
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
 * Manages this host's replica of one group. It starts, stops and deletes the replica as the group's metadata changes.
 * This work runs on a dedicated worker, since it calls application code and reads files. Thread-safe.
 */
public final class ReplicaLifecycleManager {
    private static final long RESTART_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long START_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final String name;
    private final long host;
    private final ReplicaFactory factory;
    private final HostWideReplicaStorage files;
    private final MessageRecipientLookup recipients;
    private final GroupThreads threads;
    private final World.Worker worker;
    private final GroupClientCache clients = new GroupClientCache();

    /** The settings for starting the replica, or null if this host does not have the group's type. */
    private final @Nullable ReplicaStartSettings plan;

    /** The group's metadata, or null until the cluster has recorded the group. */
    private volatile @Nullable GroupMetadata group;

    /** The state of the replica. Modified only on the worker. */
    private volatile ReplicaLifecycleState state = new ReplicaLifecycleState.Vacant();

    /** The future for the replica's next start, or null if nobody is waiting for it. Guarded by {@code this}. */
    private @Nullable CompletableFuture<RaftMemberComponents<?, ?, ?>> nextStart;

    /** Whether the group has been deleted from the cluster. A new group with the same name gets a new manager. */
    private volatile boolean deleted;

    /**
     * Whether this host's application turned out to be incompatible with the group's log while a replica was being
     * moved here. The flag stays set after the move has been undone and the replica dropped. Modified only on the
     * worker thread.
     */
    private volatile boolean hasContradicted;

    /**
     * Completes when the group has been deleted and this host's replica has stopped. Its value is the IDs of the voters
     * in the replica's last configuration.
     */
    private final CompletableFuture<List<Long>> down = new CompletableFuture<>();

    /** Completes when the files of a deleted group's replica have been dropped. */
    private final CompletableFuture<VoidResult> dropped = new CompletableFuture<>();

    /**
     * Whether the host is stopping. Guarded by {@code this}. Replicas are started under the same lock, so that no
     * replica can start after the host has begun to wait for all replicas to stop.
     */
    private boolean closed;

    ReplicaLifecycleManager(
            String name,
            long host,
            @Nullable ReplicaStartSettings plan,
            ReplicaFactory factory,
            HostWideReplicaStorage files,
            MessageRecipientLookup recipients) {
        this.name = name;
        this.host = host;
        this.plan = plan;
        this.factory = factory;
        this.files = files;
        this.recipients = recipients;
        threads = factory.threadsOf(name, plan == null ? null : plan.type());
        worker = threads.threads()
                .worker("coracle-start-" + name, thrown -> refuse(ApplicationCodeInvoker.describe(thrown), thrown));
    }

    /**
     * Schedules an update that starts, stops or replaces the replica to match the group's record in the catalogue.
     * Called for each new state of the group catalogue that contains the group.
     */
    void follow(GroupMetadata current) {
        if (!current.equals(group)) {
            group = current;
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
        GroupMetadata current = Objects.requireNonNull(group);
        boolean ends = deleted;
        ReplicaMetadata wanted = ends ? null : current.replicaOn(host);
        ReplicaMetadata old = state.placed();
        if (old != null && (wanted == null || wanted.memberId() != old.memberId()) && !maybeEnd(old, wanted, ends)) {
            return;
        }
        if (ends) {
            // Also delete the replica files that an earlier run of this host left behind, even if no replica has been
            // started from them in this run.
            Optional.ofNullable(current.replicaOn(host))
                    .filter(last -> old == null || last.key() != old.key())
                    .ifPresent(this::drop);
            down.complete(List.of());
            worker.close();
            dropped.complete(VoidResult.DONE);
            return;
        }

        if (state.placed() == null) {
            // Resetting the state also clears any error from an earlier attempt to create the group.
            state = wanted == null ? new ReplicaLifecycleState.Vacant() : firstState(current, wanted);
        } else if (state instanceof ReplicaLifecycleState.GivenUp && !current.isMoving(host)) {
            state = state.withoutProblem();
        }
        if (wanted != null && state instanceof ReplicaLifecycleState.Starting) {
            start(current, wanted);
        }
    }

    private ReplicaLifecycleState firstState(GroupMetadata current, ReplicaMetadata wanted) {
        return current.isMoving(host) && files.loadingMark(wanted.key()).exists()
                ? new ReplicaLifecycleState.GivenUp(
                        wanted,
                        "the new replica was abandoned, because its host exited before it was loaded, possibly for lack of heap")
                : new ReplicaLifecycleState.Starting(wanted);
    }

    /**
     * Stops a replica that the cluster's catalogue of groups no longer lists. If the replica has stopped, deletes its
     * files and returns true. The files are kept if a recovery will restart the group from them. If the replica is
     * still stopping, schedules another {@code update} and returns false.
     */
    private boolean maybeEnd(ReplicaMetadata old, @Nullable ReplicaMetadata successor, boolean ends) {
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
        state = new ReplicaLifecycleState.Vacant();
        return true;
    }

    private synchronized void drop(ReplicaMetadata replica) {
        if (!closed) {
            files.drop(replica.key());
        }
    }

    private void start(GroupMetadata current, ReplicaMetadata wanted) {
        if (plan == null) {
            state = state.withProblem(SupportedGroupTypesQuery.MISSING_TYPE + " \""
                    + current.traits().type() + "\". Declare the group, and start the host again; its files are kept");
            return;
        }
        if (current.seedOf(wanted) != null && files.extent(wanted.key()).lastIndex() == 0) {
            refuse(
                    "the log from which the group was restored is gone, since this host has stopped meanwhile. Retry the restore",
                    null);
            return;
        }
        MemberConfiguration<?, ?, ?> settings;
        try {
            settings = ApplicationCodeInvoker.call(Supplier::get, plan.replicas());
        } catch (ApplicationCodeInvoker.FailedException e) {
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
                state = new ReplicaLifecycleState.Started(wanted, replica, null);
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
        } else if (replica.lifecycle().suspectsFiles() && MemberFailureMessageBuilder.isTemporary(reason.cause())) {
            // The failure is temporary, so restart the replica after a pause. For a standalone member, a process
            // supervisor would do this.
            worker.schedule(() -> restart(new CompletableFuture<>()), RESTART_PAUSE_NANOS);
        }
    }

    /**
     * Drops the reference to a replica whose move to this host was aborted, so that its heap can be reclaimed. This
     * method does not wait until the move has been undone in the cluster's metadata, because that needs a majority of
     * the hosts and may take a long time.
     */
    private void release(StartedReplica replica, String reason) {
        if (state instanceof ReplicaLifecycleState.Started last
                && last.started().equals(replica)) {
            state = new ReplicaLifecycleState.GivenUp(last.placed(), reason);
        }
    }

    /** Returns a future that completes with the running replica, or with the next one that starts. */
    public synchronized CompletableFuture<RaftMemberComponents<?, ?, ?>> whenRunning() {
        CompletableFuture<RaftMemberComponents<?, ?, ?>> future =
                Objects.requireNonNullElseGet(nextStart, CompletableFuture::new);
        nextStart = future;
        announceStart();
        return future;
    }

    private void announceStart() {
        RaftMemberComponents<?, ?, ?> engine = running();
        if (nextStart != null && engine != null) {
            nextStart.complete(engine);
            nextStart = null;
        }
    }

    /**
     * Records why the group cannot be created. Does nothing if the group is already in the cluster's catalogue of
     * groups.
     */
    void refuseIfMissing(String reason) {
        worker.execute(() -> {
            if (group == null) {
                state = state.withProblem(reason);
            }
        });
    }

    /** Records and logs why the replica cannot start. */
    private void refuse(String reason, @Nullable Throwable cause) {
        state = state.withProblem(reason);
        new MemberLogger(name)
                .error(
                        "its replica failed to start: {}",
                        LogText.oneLine(reason),
                        cause == null ? null : LogText.loggable(cause));
    }

    /**
     * Restarts the replica if it has stopped. The future completes with an empty optional if the replica is running
     * afterward, and otherwise with the reason why it is not.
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
            state = new ReplicaLifecycleState.Starting(Objects.requireNonNull(state.placed()));
        }
        if (group != null) {
            state = state.withoutProblem();
            update();
        }
        var unused = after(StartedReplica::restored)
                .thenRun(() ->
                        outcome.complete(running() == null ? Optional.of(status().whyNotRunning()) : Optional.empty()));
    }

    /**
     * Returns a future that completes when this host's replica has restored its snapshot or has failed to start. If the
     * replica is being replaced, the future waits for the new replica that the cluster's catalogue of groups lists.
     */
    public CompletableFuture<?> whenStarted() {
        CompletableFuture<VoidResult> reached = new CompletableFuture<>();
        worker.execute(() -> awaitStart(reached));
        return CompletableFuture.anyOf(reached, dropped);
    }

    private void awaitStart(CompletableFuture<VoidResult> reached) {
        ReplicaMetadata wanted = replicaRow();
        ReplicaMetadata placed = state.placed();
        StartedReplica last = state.started();
        if (wanted == null || (placed != null && placed.memberId() == wanted.memberId())) {
            var unused = after(StartedReplica::restored).thenRun(() -> reached.complete(VoidResult.DONE));
        } else if (last != null
                && last.lifecycle().stopped().isDone()
                && !last.storage().released().isDone()) {
            // The new replica cannot start, because the previous replica's state machine hangs and has not released its
            // files. Stop waiting.
            reached.complete(VoidResult.DONE);
        } else {
            worker.schedule(() -> awaitStart(reached), START_POLL_NANOS);
        }
    }

    /**
     * Returns a future that completes when the replica has reached a stage of its startup. {@code stage} selects the
     * replica's future for that stage. Pending catalogue changes are processed first. If no replica has been started
     * after those changes, the returned future completes immediately.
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
    public @Nullable RaftMemberComponents<?, ?, ?> running() {
        StartedReplica last = state.started();
        return last == null || last.lifecycle().hasStopped() ? null : last.engine();
    }

    /**
     * Returns the replica if it can serve requests. Returns null if it is not running, or if it is a non-leader that is
     * {@linkplain #isInTransit being moved} to or from this host.
     */
    public @Nullable RaftMemberComponents<?, ?, ?> serving() {
        return isInTransit() ? null : running();
    }

    /**
     * Returns whether the replica is being moved to or from this host and is not the leader. Such a replica may lag
     * behind, or may stop at any moment.
     */
    private boolean isInTransit() {
        GroupMetadata current = group;
        return current != null && current.isMoving(host) && !leads();
    }

    boolean leads() {
        RaftMemberComponents<?, ?, ?> engine = running();
        return engine != null && engine.node().leader() == engine.node().id();
    }

    /**
     * Returns whether this host's application is incompatible with the group's log. If this was detected while a
     * replica was being moved to this host, the result stays true even after the move has been undone.
     */
    boolean contradictsLog() {
        return status().contradictsLog() || hasContradicted;
    }

    /**
     * Returns whether the replica is not running although nothing has failed. That is the case if the application
     * closed the replica. It is also the case if this host lacks the group's type during the rollout or the rollback of
     * the release that adds the type.
     */
    boolean isIdleByChoice() {
        StartedReplica last = state.started();
        StopReason reason = last == null ? null : last.lifecycle().stopReason();
        if (reason != null) {
            return reason.kind() == StopReason.Kind.CLOSED;
        }
        GroupMetadata current = group;
        boolean isRolledBack =
                current != null && files.shapes.isRolledBack(current.traits().type());
        return lacksType() && (isRolledBack || storedLog().lastIndex() == 0);
    }

    public boolean lacksType() {
        return plan == null;
    }

    /**
     * Returns whether the group is relevant to this host. The result is false only if the cluster's catalogue of groups
     * places the group entirely on other hosts.
     */
    public boolean concernsHost() {
        GroupMetadata current = group;
        return current == null || current.concerns(host);
    }

    /** Returns whether the group has been deleted, or runs only on other hosts. */
    boolean isRemoved() {
        return deleted || !concernsHost();
    }

    /**
     * Returns the last status ({@code NodeView}) that this replica's most recently started Raft node has published, or
     * null if there is no such node.
     */
    @Nullable
    NodeView lastView() {
        StartedReplica last = state.started();
        RaftMemberComponents<?, ?, ?> engine = last == null ? null : last.engine();
        RaftNode node = engine == null ? null : engine.node().get();
        return node == null ? null : node.view();
    }

    /** Returns the member IDs of the voters in {@link #lastView}. */
    List<Long> lastVoters() {
        NodeView view = lastView();
        return view == null ? List.of() : view.configuration().voters();
    }

    /**
     * Returns the information about this replica that is needed to recover a group that has lost its majority. It
     * includes the replica's term, last log entry and voters.
     */
    public ReplicaRecoveryInfo facts() {
        GroupMetadata current = group;
        ReplicaMetadata replica = replicaRow();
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
        RaftMemberComponents<?, ?, ?> engine = running();
        RaftNode node = engine == null ? null : engine.node().get();
        if (node == null) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        node.status(
                deadlineNanos,
                ReplyCallbackFactory.of(
                        status -> answer.complete(status.raft().unstableSize() > 0),
                        failure -> answer.complete(false)));
        return answer;
    }

    private long lastSource() {
        StartedReplica last = state.started();
        RaftMemberComponents<?, ?, ?> engine = last == null ? null : last.engine();
        EventSourceIdentity origin =
                engine == null ? null : engine.effects().state().origin();
        return origin != null && origin.active() ? origin.identity() : 0;
    }

    public boolean isDeleted() {
        return deleted;
    }

    /**
     * Returns whether the cluster's catalogue of groups assigns a replica to this host, and that replica is not being
     * moved or removed.
     */
    boolean isPlaced() {
        GroupMetadata current = group;
        ReplicaMetadata replica = replicaRow();
        return current != null && replica != null && !replica.leaving() && !current.isMoving(host);
    }

    HostStorage.Extent storedLog() {
        ReplicaMetadata replica = replicaRow();
        return replica == null ? HostStorage.Extent.EMPTY : files.extent(replica.key());
    }

    private @Nullable ReplicaMetadata replicaRow() {
        GroupMetadata current = group;
        return current == null ? null : current.replicaOn(host);
    }

    public ReplicaLifecycleReport status() {
        return new ReplicaLifecycleReport(name, host, group, deleted, state);
    }

    public GroupClientCache clients() {
        return clients;
    }

    public String name() {
        return name;
    }

    /**
     * Returns the name of the group's type, from the cluster's metadata or else from the application's declaration of
     * the group.
     */
    public String type() {
        GroupMetadata current = group;
        return current != null
                ? current.traits().type()
                : Objects.requireNonNull(plan).type().name();
    }

    public @Nullable GroupMetadata metadata() {
        return group;
    }

    GroupThreads threads() {
        return threads;
    }
}
