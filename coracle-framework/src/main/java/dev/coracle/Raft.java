package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Once;
import dev.coracle.internal.backup.Backup;
import dev.coracle.internal.backup.BackupSource;
import dev.coracle.internal.backup.LastBackup;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.command.SessionWindow;
import dev.coracle.internal.effects.leader.ControlClient;
import dev.coracle.internal.future.Promise;
import dev.coracle.internal.hosts.replicas.PendingReplica;
import dev.coracle.internal.hosts.replicas.ReplicaCalls;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.membership.LeaveJointTask;
import dev.coracle.internal.membership.RemoveTask;
import dev.coracle.internal.membership.TransferTask;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.status.StopSurvey;
import dev.coracle.internal.verify.Verifier;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One running member of a cluster that replicates a {@link StateMachine}. Any member takes any request: what only the
 * leader can do is forwarded to it. All methods may be called by any thread.
 *
 * <p>Every future completes within its deadline: with its value, or exceptionally with a {@link RaftException} that says
 * what may be concluded. A request that is certainly not done, because there is no leader for the moment for example, is
 * tried again until the deadline; one whose fate is unknown never is, so that no command is applied twice by it, unless
 * it belongs to a {@link ClientSession}, which sees to that in another way.
 *
 * <p>The threads of the node run no callback of a future: see {@link RaftBuilder#callbackExecutor}. Waiting for a future that a
 * method returns, or polling it, does not wait for any callback.
 *
 * <p>{@link StateMachine#apply} may wait for {@link #statusAsync}, {@link #reports}, {@link #canStop} and {@link #stepDown}, and with a timeout
 * for {@link #stopped}. The other requests need the thread that runs it, at least when this member leads. Waiting there for one of
 * them, or for a stage that depends on one, throws {@link IllegalStateException}.
 *
 * <pre>{@code
 * try (Raft<String, Long, Journal> raft = Raft.builder(new Journal(), Codec.utf8(), Codec.int64())
 *         .raftAddress("127.0.0.1:60061")
 *         .dataDirectory(Path.of("data"))
 *         .start()) {
 *     long line = raft.propose("hello").join();
 *     String text = raft.read(journal -> journal.line(line)).join();
 * }
 * }</pre>
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <S> the state machine
 */
public final class Raft<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements Proposer<C, R>, AutoCloseable {
    // Invariant: exactly one of the two is set.
    private final @Nullable GroupEngine<C, R, S> own;
    private final @Nullable PendingReplica<C, R, S> pending;

    /** Whether a {@link RaftHost} decides the members. */
    private final boolean hosted;

    Raft(GroupEngine<C, R, S> engine, boolean hosted) {
        this.own = engine;
        this.pending = null;
        this.hosted = hosted;
    }

    Raft(PendingReplica<C, R, S> pending) {
        this.own = null;
        this.pending = pending;
        this.hosted = true;
    }

    /** Begins to configure a member that replicates {@code machine}, which nobody else may change from now on. */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> RaftBuilder<C, R, S> builder(
            S machine, Codec<C> commands, Codec<R> results) {
        return new RaftBuilder<>(machine, commands, results);
    }

    /**
     * Replicates a command, within {@link RaftBuilder#requestTimeout}; gives what {@code apply} returned.
     *
     * @throws IllegalArgumentException if the codec refuses the command
     */
    @Override
    public CompletableFuture<R> propose(C command) {
        return propose(command, timeout());
    }

    /**
     * Replicates a command; gives what {@code apply} returned for it.
     *
     * @param timeout how long it may take, greater than 0
     * @throws IllegalArgumentException if the codec refuses the command
     */
    @Override
    public CompletableFuture<R> propose(C command, Duration timeout) {
        GroupEngine<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.commands().propose(command, timeout);
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once) {
        return propose(command, once, timeout());
    }

    @Override
    public CompletableFuture<R> propose(C command, Once once, Duration timeout) {
        return request(engine -> engine.commands().propose(command, once, timeout));
    }

    /**
     * Replicates a command, within {@link RaftBuilder#requestTimeout}; gives the place of its entry in the log, too. With that
     * {@link #readAt} reads from any member what the command has changed, without asking the leader. Refused by a leader of a
     * version before this method, in a cluster that is being upgraded.
     *
     * @throws IllegalArgumentException if the codec refuses the command
     */
    public CompletableFuture<Applied<R>> proposeWithIndex(C command) {
        return request(engine -> engine.commands().proposeWithIndex(command, timeout()));
    }

    /**
     * Opens a client's session, within {@link RaftBuilder#requestTimeout}: what is proposed in it is applied once,
     * however often it must be tried. Sessions cost a place in the replicated state, so a client opens one and keeps it.
     */
    public CompletableFuture<ClientSession<C, R>> openSession() {
        return request(
                engine -> engine.commands().openSession(window -> new ClientSession<>(engine.commands(), window)));
    }

    /**
     * Continues a session that was opened by any member of the cluster: after a restart of the application, or on another
     * machine. An application that has stored {@code id}, and the number of each command before it proposed the command, can
     * propose commands with an unknown outcome again under the same numbers: the cluster applies each of them once.
     *
     * <p>Only one client may use the session at a time. The call sends nothing to the cluster: if the session has expired, its
     * first command fails.
     *
     * <p>The earlier user of the session may have had the next 256 numbers applied. So until 256 numbers after the first
     * success, a failure has the certainty {@link RaftException.Certainty#UNKNOWN} whatever its kind, unless the state machine
     * refused the command or its number was another command's.
     *
     * @param nextSequence the number of the next command; answers to those below are not waited for any more
     * @throws IllegalArgumentException if {@code nextSequence} is not greater than 0
     */
    public ClientSession<C, R> session(SessionId id, long nextSequence) {
        return new ClientSession<>(engine().commands(), SessionWindow.resumed(id, nextSequence));
    }

    /**
     * Reads the state, linearizably, within {@link RaftBuilder#requestTimeout}.
     *
     * @param query see {@link #read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(Function<? super S, ? extends T> query) {
        return read(Consistency.LINEARIZABLE, query, timeout());
    }

    /** The same within {@link RaftBuilder#requestTimeout}. */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query) {
        return read(consistency, query, timeout());
    }

    /**
     * Reads the state of this member, once it is as new as {@code consistency} asks.
     *
     * @param query runs between two commands on the thread that applies them, so it must be quick, must not wait for
     *     anything, and must not hand out parts of the state that commands change
     * @param timeout how long it may take, greater than 0
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query, Duration timeout) {
        GroupEngine<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.reads().read(consistency, query, timeout);
    }

    /**
     * Asks the leader's {@link QueryableStateMachine}, as {@link RaftClient#query} does. Unlike {@link #read}, this works while
     * this member's own state is behind, for example because its disk hangs.
     *
     * @param timeout how long it may take, greater than 0
     */
    public CompletableFuture<R> query(C question, Duration timeout) {
        GroupEngine<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.query(question, timeout, false);
    }

    /** The same for a question whose answer the state machine may hold back, as {@link RaftClient#poll}. */
    public CompletableFuture<R> poll(C question, Duration timeout) {
        GroupEngine<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.query(question, timeout, true);
    }

    /**
     * Reads the state of this member, within {@link RaftBuilder#requestTimeout}, once it has applied an index: that of {@link
     * #proposeWithIndex} for example.
     *
     * @param query see {@link #read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> readAt(
            long index, Function<? super S, ? extends T> query) {
        return request(engine -> engine.reads().readAt(index, query));
    }

    /**
     * Completes when all members have applied an index, within {@link RaftBuilder#requestTimeout}. One that is down or far
     * behind lets the future fail, with its name in the text.
     */
    public CompletableFuture<@Nullable Void> awaitAppliedEverywhere(long index) {
        return this.<@Nullable Void>request(engine -> engine.reads().awaitAppliedEverywhere(index));
    }

    /** This member's id. */
    public long id() {
        return engineOrRoot().node().id();
    }

    /** The address that the other members use, with the port that was bound. */
    public String raftAddress() {
        return engineOrRoot().context().contacts().ownAddress();
    }

    /** The member that leads, as far as this member knows. */
    public Optional<Member> leader() {
        return running() == null ? Optional.empty() : engine().view().leaderMember();
    }

    /**
     * Tells whether this member leads, as far as it knows: another one may have been elected a moment ago. For work that runs
     * on the leader alone, see {@link RaftListener}.
     */
    public boolean isLeader() {
        return running() != null && engine().node().leader() == id();
    }

    /** The current term, as far as this member knows. Unlike {@link #status()}, it does not wait for the node. */
    public long term() {
        return running() == null ? 0 : engine().node().term();
    }

    /**
     * Completes with the leader once there is one that a majority follows, within {@link RaftBuilder#requestTimeout}: the
     * cluster takes requests then.
     */
    public CompletableFuture<Member> awaitLeader() {
        return request(engine -> engine.reads().awaitLeader());
    }

    /** The members, ascending by id, as of the last configuration that this member has applied. */
    public List<Member> members() {
        return running() == null ? List.of() : engine().view().members();
    }

    /** This member's {@link RaftBuilder#applicationVersion}. */
    public int applicationVersion() {
        return engineOrRoot().context().versions().own().application();
    }

    /**
     * The lowest application version of all members, learners included, as this member last heard it. It lags by up to
     * three election timeouts and falls after a rollback; a member that has not answered yet counts with the required
     * version. Use it to decide which features to offer, never inside {@code apply}.
     */
    public int lowestApplicationVersion() {
        return engineOrRoot().context().versions().lowestApplicationVersion();
    }

    /**
     * The application version below which no member can start or join, as of the last entry that this member has applied.
     * See {@link RaftBuilder#commandVersion}.
     */
    public int requiredApplicationVersion() {
        return engineOrRoot().context().versions().required().application();
    }

    /**
     * What this member knows about itself. Waits for a turn of the node's loop.
     *
     * @throws RaftException if the node has stopped, or does not take part yet
     */
    public RaftStatus status() {
        return await(statusAsync());
    }

    /**
     * When this member's certificate or one of its signers expires, whichever is first. Empty without TLS, or with
     * credentials that do not reveal their certificate. Does not wait.
     */
    public Optional<Instant> certificateExpiry() {
        return engineOrRoot().context().certificateExpiry();
    }

    /** What this member knows about itself, without waiting. */
    public CompletableFuture<RaftStatus> statusAsync() {
        return inspect((engine, reply) -> engine.status().status(deadline(), reply));
    }

    /** The cluster's {@linkplain RaftBuilder#clusterName name}. */
    public String clusterName() {
        return engineOrRoot().context().identity().clusterName();
    }

    /** The cluster's id, which is never 0. A cluster that was restored or recovered has a new one. */
    public long clusterId() {
        return engine().context().identity().clusterId();
    }

    /** Whose protocol the cluster speaks. */
    public Dialect dialect() {
        return engineOrRoot().context().identity().dialect();
    }

    /** What each member says of itself, ascending by id; one that does not answer has a report that says so. */
    public CompletableFuture<List<MemberReport>> reports() {
        return inspect((engine, reply) -> engine.reports().collect(deadline(), reply));
    }

    /**
     * Asks all members, and tells whether the cluster keeps a majority that can commit without one of them. A member whose
     * version reports no status does not count towards that majority.
     */
    public CompletableFuture<StopCheck> canStop(long id) {
        return inspect((engine, reply) -> engine.reports()
                .collect(deadline(), Replies.onDone(reply, reports -> reply.done(StopSurvey.ofMember(id, reports)))));
    }

    /**
     * Compares digests of all members' snapshots, pinned at one index, while commands go on. Stops no member, whatever it
     * finds. Members that are down, too slow or of an older version are reported as not compared. Needs a leader and a
     * native cluster, and takes at least an election timeout. A later verification ends one that is still running.
     *
     * @param timeout how long it may take, greater than 0; each member writes its state up to twice
     */
    public CompletableFuture<Verification> verify(Duration timeout) {
        return request(engine -> verify(engine, timeout));
    }

    private CompletableFuture<Verification> verify(GroupEngine<C, R, S> engine, Duration timeout) {
        PendingRequests requests = engine.requests();
        Verifier verifier = engine.newVerifier(requests.deadline(timeout));
        Promise<Verification> promise = requests.newPromise();
        PendingRequests.Request<Verification> request =
                requests.newRequest(promise, PendingRequests.REQUEST_OVERHEAD_BYTES);
        if (!request.tryAdmit()) {
            return promise;
        }
        if (dialect() == Dialect.NATIVE) {
            verifier.run(members(), request);
        } else {
            request.failed(Replies.refused("a cluster of raft-rs's dialect cannot be verified"));
        }
        return promise;
    }

    /** The pending effects as this member has them, without waiting. Only the leader knows why they are pending. */
    public EffectsStatus effectsStatus() {
        return engine().effects().status();
    }

    /** What an operator can do about this group's effects. */
    public EffectsControl effects() {
        return ControlClient.of(engine().requests(), engine().effects().control());
    }

    /** Hands leadership to a voter; done when it leads. Nothing is done if it leads already. */
    public CompletableFuture<@Nullable Void> transferLeadership(long id) {
        return send(new TransferTask(id));
    }

    /**
     * Lets this member ask for votes now. Whether it wins shows in {@link #leader}. Nothing happens within an election
     * timeout after it has heard from a leader that may count on that ({@link Consistency#LEASE}) or still accepts its
     * connections, or after it has started again; to change a leader that is well, use {@link #transferLeadership}.
     */
    public void campaign() {
        RaftNode node = running() == null ? null : engine().node().get();
        if (node != null) {
            node.campaign(deadline(), Replies.ignored());
        }
    }

    /**
     * Lets this member give leadership up if it leads in {@code term}; refused otherwise. No term is ever set to what a
     * caller says: the member moves on to the next one. Any member, this one too, may be elected then.
     */
    @SuppressWarnings("NullAway") // NullAway does not know that a Void is always null.
    public CompletableFuture<@Nullable Void> stepDown(long term) {
        return this.<@Nullable Void>inspect((engine, reply) ->
                engine.leadership().stepDown(term, deadline(), Replies.onDone(reply, done -> reply.done(null))));
    }

    /** Ends a joint configuration that waits for it; refused if the configuration is not joint. */
    public CompletableFuture<@Nullable Void> leaveJoint() {
        return send(new LeaveJointTask());
    }

    /**
     * Takes a snapshot of this member's state, within {@link RaftBuilder#requestTimeout}; gives the index that it covers. It
     * covers everything that was acknowledged to anybody before the call, provided that this member reaches a leader. One that
     * reaches none logs a warning, and takes a snapshot of what it knows to be committed.
     */
    public CompletableFuture<Long> snapshot() {
        return request(engine -> {
            Promise<Long> promise = engine.requests().newPromise();
            Reply<Long> answer = engine.requests().newRequest(promise, 0);
            engine.snapshots().take(deadline(), Replies.onDone(answer, snapshot -> answer.done(snapshot.index())));
            return promise;
        });
    }

    /**
     * Writes a backup of the cluster, from which {@link StoppedMember#restore} begins another one: everything that was
     * acknowledged to anybody before the call, and perhaps some of what follows. Takes a snapshot of this member, and returns
     * when all of it is written. Must not be called by a query or by the state machine.
     *
     * @param out stays open
     * @throws IOException what the stream throws
     * @throws StorageException if the snapshot cannot be read
     * @throws RaftException if there is no leader within {@link RaftBuilder#requestTimeout}, or the node has stopped
     * @throws IllegalStateException in a cluster of raft-rs's dialect, which has no backups
     */
    public void backup(OutputStream out) throws IOException, StorageException {
        if (dialect() != Dialect.NATIVE) {
            throw new IllegalStateException(BackupSource.NO_BACKUPS);
        }
        PendingRequests requests = engine().requests();
        Promise<BackupSource.Opened> promise = requests.newPromise();
        engine().backups()
                .open(requests.deadline(PendingRequests.MAX_TIMEOUT), requests.newRequest(promise, 0), promise::fail);
        BackupSource.Opened opened;
        try {
            opened = await(promise);
        } catch (CompletionException e) {
            if (e.getCause() instanceof StorageException unreadable) {
                throw unreadable;
            }
            throw e;
        }
        try (SnapshotStore.Source source = opened.source()) {
            Backup.write(opened.head(), source.data(), entries -> {}, out);
        }
        if (!hosted) {
            recordBackup(out);
        }
    }

    void recordBackup(OutputStream out) throws IOException {
        if (LastBackup.flush(out)) {
            Promise<Done> recorded = engine().callbacks().newUnguardedPromise();
            engine().context().lastBackup().completed(() -> recorded.answer(Done.DONE));
            recorded.join();
        }
    }

    /**
     * When a member or a client last wrote a backup of the whole running cluster to its end; empty if none is known. Does not wait: a
     * member that was down at that time learns of it soon after this call.
     */
    public Optional<Instant> lastBackup() {
        return engineOrRoot().context().lastBackup().time();
    }

    static <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RaftException known ? known : e;
        }
    }

    /**
     * Leaves the cluster for good: hands leadership over, removes itself, and stops; done when it is down. The directory
     * is marked, so that it does not start again unless by {@link RaftBuilder#join}. The last voter cannot leave.
     */
    public CompletableFuture<@Nullable Void> leave() {
        return hosted
                ? refuseChange()
                : engine().requests()
                        .withoutResult(reply -> engine().departure().leave(deadline(), reply));
    }

    /**
     * Removes a member; done when the removal is applied. Nothing is done if it is no member any more. For this member it
     * is the same as {@link #leave}. The rules of {@link #change} apply.
     */
    public CompletableFuture<@Nullable Void> remove(long id) {
        if (hosted) {
            return refuseChange();
        }
        return id == id() ? leave() : send(new RemoveTask(id));
    }

    /**
     * Promotes, demotes and removes members; done when that is applied. The voters change all at once. Refused, and tried
     * again within {@link RaftBuilder#requestTimeout}, unless each promoted member and a majority of the new voters store
     * and apply new entries. A removed voter may become a learner first; if the request ends there, it fails with an unknown
     * outcome and can be repeated.
     *
     * @throws IllegalArgumentException if there is nothing to change
     */
    public CompletableFuture<@Nullable Void> change(MemberChanges changes) {
        return hosted ? refuseChange() : send(changes.task());
    }

    private CompletableFuture<@Nullable Void> refuseChange() {
        return engineOrRoot()
                .requests()
                .withoutResult(reply -> reply.failed(Replies.refused(ReplicaCalls.MEMBERS_FOLLOW_HOSTS)));
    }

    /**
     * Completes, always with a value, when the node is down. NB: a node that runs out of memory ends, and so should its
     * process: by {@link Runtime#halt}, since there may be no memory for anything else.
     *
     * <p>Callbacks run on the thread that stopped the member, and {@link #close} waits five seconds for them. All callers
     * share the future, so cancelling or completing it has no effect.
     */
    public CompletableFuture<StopReason> stopped() {
        return pending == null ? engine().stopped() : pending.stopped();
    }

    /**
     * Stops the node and waits until it is down. If it leads it hands leadership over first, for which it takes no longer
     * than an election timeout or a request. Requests under way fail: as stopped, or as unknown if they are in the log.
     * For a state machine that hangs it waits five seconds, and as long for a snapshot that is being written; that state
     * machine cannot be started again until it has returned. Then it waits up to five seconds for the callbacks of {@link
     * #stopped}, unless one of them is the caller or is exiting the process. May be called again; not by a query or by the state
     * machine, for which it would wait.
     */
    @Override
    public void close() {
        if (running() != null) {
            engine().close();
        }
    }

    /** Null while the replica is {@linkplain RaftHost#pendingReplica pending}. Once there is one, it stays the same. */
    private @Nullable GroupEngine<C, R, S> running() {
        return pending == null ? own : pending.engine();
    }

    GroupEngine<C, R, S> engine() {
        GroupEngine<C, R, S> engine = running();
        if (engine == null) {
            throw Objects.requireNonNull(pending).notRunning();
        }
        return engine;
    }

    private GroupEngine<?, ?, ?> engineOrRoot() {
        GroupEngine<C, R, S> engine = running();
        return engine == null ? Objects.requireNonNull(pending).root() : engine;
    }

    private Duration timeout() {
        return engineOrRoot().settings().requestTimeout;
    }

    private long deadline() {
        return engineOrRoot().requests().deadline(timeout());
    }

    private <T extends @Nullable Object> CompletableFuture<T> notRunning() {
        return CompletableFuture.<T>failedFuture(Objects.requireNonNull(pending).notRunning());
    }

    private <T extends @Nullable Object> CompletableFuture<T> request(
            Function<GroupEngine<C, R, S>, CompletableFuture<T>> start) {
        GroupEngine<C, R, S> engine = running();
        return engine == null ? this.<T>notRunning() : start.apply(engine);
    }

    private CompletableFuture<@Nullable Void> send(LeaderTask<Done> task) {
        return this.<@Nullable Void>request(engine -> engine.requests().sendVoid(task));
    }

    /** Makes a request for which {@code apply} may wait. */
    private <T extends @Nullable Object> CompletableFuture<T> inspect(
            BiConsumer<GroupEngine<C, R, S>, Reply<T>> start) {
        return this.<T>request(engine -> {
            Promise<T> promise = engine.callbacks().newUnguardedPromise();
            start.accept(engine, engine.requests().newRequest(promise, 0));
            return promise;
        });
    }
}
