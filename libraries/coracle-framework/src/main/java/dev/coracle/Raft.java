package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Once;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.assembly.member.MemberHandle;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.future.RequestPromise;
import dev.coracle.internal.management.backup.BackupSource;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.LastBackupTracker;
import dev.coracle.internal.management.membership.LeaveJointConsensusTask;
import dev.coracle.internal.management.membership.RemoveMemberTask;
import dev.coracle.internal.management.membership.TransferLeadershipTask;
import dev.coracle.internal.management.status.SafeStopEvaluator;
import dev.coracle.internal.management.verify.ClusterStateVerifier;
import dev.coracle.internal.requests.command.LeaderProposer;
import dev.coracle.internal.requests.command.SessionSequenceWindow;
import dev.coracle.internal.requests.effects.OutboxAdminClient;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.rpc.HungSnapshotCaptureDetector;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A running member of a Raft cluster that replicates a {@link StateMachine}. Every member accepts every request, and
 * forwards it to the leader if necessary. This class is thread-safe.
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
 * <p>Every future completes within its timeout, either with a value or with a {@link RaftException} that tells whether
 * the request may have taken effect. A request that certainly had no effect, for example because there was no leader,
 * is retried automatically until the timeout. A command whose outcome is unknown is not retried, so that it cannot be
 * applied twice, unless a {@link ClientSession} or an idempotency key makes the retry safe.
 *
 * <p>Callbacks of futures never run on the member's Raft threads; see {@link RaftBuilder#callbackExecutor}. Waiting for
 * a returned future, or polling it, does not depend on any callback having run.
 *
 * <p>{@link StateMachine#apply} may wait for the futures of {@link #statusAsync}, {@link #reports}, {@link #canStop},
 * {@link #attributes} and {@link #stepDown}. It may also wait for {@link #stopped}, but only with a timeout. All other
 * requests may need the thread that runs {@code apply}. Blocking that thread on such a request, or on a stage that
 * depends on one, throws {@link IllegalStateException}.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 * @param <S> the type of the state machine
 */
public final class Raft<C, R extends @Nullable Object, S extends StateMachine<C, R>>
        implements Proposer<C, R>, AutoCloseable {
    static {
        FrameworkAccess.install(new PackageAccess());
    }

    private final MemberHandle<C, R, S> member;

    Raft(RaftMemberComponents<C, R, S> engine, boolean hosted) {
        this(new MemberHandle.Started<>(engine, hosted));
    }

    Raft(MemberHandle<C, R, S> member) {
        this.member = member;
    }

    /**
     * Returns a builder for a member that replicates the given state machine. From now on, only the member may modify
     * the state machine.
     *
     * @param commands the codec for commands
     * @param results the codec for the results of commands
     */
    public static <C, R extends @Nullable Object, S extends StateMachine<C, R>> RaftBuilder<C, R, S> builder(
            S machine, Codec<C> commands, Codec<R> results) {
        return new RaftBuilder<>(machine, commands, results);
    }

    /**
     * Replicates a command and applies it to the state machine, waiting for up to {@link RaftBuilder#requestTimeout}.
     *
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws IllegalArgumentException if the command cannot be encoded
     */
    @Override
    public CompletableFuture<R> propose(C command) {
        return propose(command, timeout());
    }

    /**
     * Replicates a command and applies it to the state machine, using the given timeout.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the state machine's result, or fails with a {@link RaftException}
     * @throws IllegalArgumentException if the command cannot be encoded
     */
    @Override
    public CompletableFuture<R> propose(C command, Duration timeout) {
        RaftMemberComponents<C, R, S> engine = running();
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
     * Replicates a command like {@link #propose(Object)}, and also reports its log index. Pass the index to
     * {@link #readAt} to read your own write on any member without contacting the leader.
     *
     * @return a future that completes with the state machine's result and the command's log index
     * @throws IllegalArgumentException if the command cannot be encoded
     */
    public CompletableFuture<Applied<R>> proposeWithIndex(C command) {
        return request(engine -> engine.commands().proposeWithIndex(command, timeout()));
    }

    /**
     * Opens a proposer with which this member, as the leader of the given term, replicates decisions that it makes from
     * its own state. Read that state only after the returned future has completed. It then includes all commands of
     * earlier leaders and of earlier such proposers, except those that will never be applied. Each call appends an empty
     * log entry and ends this member's previous proposer, so open one and reuse it.
     *
     * <p>The proposer never forwards or retries a command. The log gets a prefix of its commands, in the order of the
     * calls and all in this term, so there is no need to wait for a result before the next call. Commands from other
     * sources, such as {@link #propose}, clients and timers, may come between them. Changes that must take effect
     * together belong in one command.
     *
     * <p>Once a command is not appended, for whatever reason, no later one is. This includes a refusal by
     * {@link RaftBuilder#commandCheck}, and a call that throws, as do those with an idempotency key. A command that was
     * appended reports its real outcome, even after the leadership has ended, or
     * {@link RaftException.Certainty#UNKNOWN}. A refusal by {@link StateMachine#apply} is such an outcome, and does not
     * affect later commands. After any other failure, call this method again, and read the state again.
     *
     * @param term the term from {@link #term} or {@link RaftListener#onLeadershipGained}
     * @return a future that completes with the proposer within {@link RaftBuilder#requestTimeout}. It fails as
     *     {@link RaftException.Kind#NO_LEADER} if this member is not the leader in that term, and otherwise like a
     *     command. It is always safe to retry
     */
    public CompletableFuture<Proposer<C, R>> asLeader(long term) {
        return request(engine -> {
            RequestPromise<Proposer<C, R>> promise = engine.requests().newPromise();
            Reply<Proposer<C, R>> reply = engine.requests().newRequest(promise, 0);
            LeaderTaskContext local = engine.taskContext();
            if (local == null) {
                reply.failed(engine.node().notRunning());
            } else {
                LeaderProposer.open(engine.commands(), local, term, reply);
            }
            return promise;
        });
    }

    /**
     * Opens a client session, in which each command is applied exactly once, however often it is retried. A session
     * takes up space in the replicated state, so a client should open one and reuse it.
     *
     * @return a future that completes with the session within {@link RaftBuilder#requestTimeout}
     */
    public CompletableFuture<ClientSession<C, R>> openSession() {
        return request(
                engine -> engine.commands().openSession(window -> new ClientSession<>(engine.commands(), window)));
    }

    /**
     * Resumes a client session that was opened on any member, for example after the application has restarted. If the
     * application persisted the session ID and each command's sequence number before proposing it, it can propose
     * commands with an unknown outcome again under the same numbers. The cluster applies each of them only once.
     *
     * <p>Only one client may use a session at a time. This method sends no request; if the session has expired, its
     * first command fails.
     *
     * <p>The previous client may have had up to 256 commands in flight, so a command that fails now may already have
     * been applied earlier. Failures are therefore reported as {@link RaftException.Certainty#UNKNOWN} until the
     * sequence number is 256 higher than that of the first successful command. This does not apply if the state machine
     * refused the command, or if the sequence number was already used for a different command.
     *
     * @param nextSequence the sequence number of the next command; the cluster may discard the results of lower numbers
     * @throws IllegalArgumentException if {@code nextSequence} is not positive
     */
    public ClientSession<C, R> session(SessionId id, long nextSequence) {
        return new ClientSession<>(engine().commands(), SessionSequenceWindow.resumed(id, nextSequence));
    }

    /**
     * Runs a linearizable read of this member's state, waiting for up to {@link RaftBuilder#requestTimeout}.
     *
     * @param query a fast, non-blocking function that reads the state; see
     *     {@link #read(Consistency, Function, Duration)}
     * @return a future that completes with the function's result
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(Function<? super S, ? extends T> query) {
        return read(Consistency.LINEARIZABLE, query, timeout());
    }

    /**
     * Reads this member's state with the given consistency level, waiting for up to {@link RaftBuilder#requestTimeout}.
     *
     * @param query a fast, non-blocking function that reads the state; see
     *     {@link #read(Consistency, Function, Duration)}
     * @return a future that completes with the function's result
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query) {
        return read(consistency, query, timeout());
    }

    /**
     * Reads this member's state as soon as it is up to date enough for the given consistency level.
     *
     * @param query a function that reads the state. It runs between commands on the thread that applies them, so it
     *     must be fast, must not block, and must not return mutable parts of the state
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the function's result, or fails with a {@link RaftException}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query, Duration timeout) {
        RaftMemberComponents<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.reads().read(consistency, query, timeout);
    }

    /**
     * Starts a slow read of this member's state, which finishes on the application's threads while commands continue.
     *
     * <p>Coracle neither waits for an unfinished read nor cancels it. If the timeout expires or the member stops, the
     * returned future fails, and the read's result is ignored. The state machine must itself end the reads that use
     * resources which it closes or replaces, for example in {@code restore}.
     *
     * @param query a fast, non-blocking function that runs between commands on the thread that applies them. It captures
     *     the current state, for example by opening a read transaction, and returns a stage that another thread completes
     * @param timeout the maximum time to wait for the whole read, greater than 0
     * @return a future that completes with the stage's result, or fails with a {@link RaftException}
     */
    public <T extends @Nullable Object> CompletableFuture<T> readAsync(
            Consistency consistency, Function<? super S, ? extends CompletionStage<T>> query, Duration timeout) {
        RaftMemberComponents<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.reads().readAsync(consistency, query, timeout);
    }

    /**
     * Sends a query to the leader's {@link QueryableStateMachine}, like {@link RaftClient#query}. Unlike {@link #read},
     * this works while this member's own state is lagging, for example because its disk hangs.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the state machine's response
     */
    public CompletableFuture<R> query(C question, Duration timeout) {
        RaftMemberComponents<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.query(question, timeout, false);
    }

    /**
     * Sends a long-polling query to the leader's {@link QueryableStateMachine}, which may delay its response until the
     * state changes; see {@link RaftClient#poll}.
     *
     * @param timeout the maximum time to wait, greater than 0
     * @return a future that completes with the state machine's response
     */
    public CompletableFuture<R> poll(C question, Duration timeout) {
        RaftMemberComponents<C, R, S> engine = running();
        return engine == null ? notRunning() : engine.query(question, timeout, true);
    }

    /**
     * Reads this member's state once it has applied the given log index, such as one from {@link #proposeWithIndex}.
     * Waits for up to {@link RaftBuilder#requestTimeout}.
     *
     * @param query a fast, non-blocking function that reads the state; see
     *     {@link #read(Consistency, Function, Duration)}
     * @return a future that completes with the function's result
     */
    public <T extends @Nullable Object> CompletableFuture<T> readAt(
            long index, Function<? super S, ? extends T> query) {
        return request(engine -> engine.reads().readAt(index, query));
    }

    /**
     * Returns a future that completes when all members have applied the given log index. If a member is down or does
     * not catch up within {@link RaftBuilder#requestTimeout}, the future fails with an exception that names the member.
     */
    public CompletableFuture<@Nullable Void> awaitAppliedEverywhere(long index) {
        return this.<@Nullable Void>request(engine -> engine.reads().awaitAppliedEverywhere(index));
    }

    /** Returns this member's ID. */
    public long id() {
        return engineOrRoot().node().id();
    }

    /**
     * Returns the {@code host:port} address at which other members reach this member, with the port that was actually
     * bound.
     */
    public String raftAddress() {
        return engineOrRoot().context().contacts().ownAddress();
    }

    /** Returns the current leader as far as this member knows, or an empty optional if it knows no leader. */
    public Optional<Member> leader() {
        return running() == null ? Optional.empty() : engine().view().leaderMember();
    }

    /**
     * Returns true if this member believes that it is the leader. Another member may have been elected a moment ago. To
     * run work only on the leader, use a {@link RaftListener}.
     */
    public boolean isLeader() {
        return running() != null && engine().view().leads();
    }

    /**
     * Returns the current Raft term as far as this member knows. Unlike {@link #status()}, this method does not block.
     */
    public long term() {
        return running() == null ? 0 : engine().node().term();
    }

    /**
     * Waits asynchronously until the cluster has a leader that a majority follows, and can therefore serve requests.
     *
     * @return a future that completes with the leader, or fails after {@link RaftBuilder#requestTimeout}
     */
    public CompletableFuture<Member> awaitLeader() {
        return request(engine -> engine.reads().awaitLeader());
    }

    /**
     * Reports whether the application is running, rather than starting or stopping. While it is not running, this
     * member votes and replicates, but leads only if no member with a running application can. At shutdown, pass false
     * and wait for the result before closing resources that a leader uses. The Spring Boot starter does so automatically.
     *
     * <p>If this member is a replica on a {@link RaftHost}, the state applies to the whole host.
     *
     * @return a future that never fails. If {@code running} is false, it completes when this member has handed over its
     *     leadership, or has found no member that can take over
     */
    public CompletableFuture<@Nullable Void> setApplicationRunning(boolean running) {
        return engineOrRoot().setApplicationRunning(running);
    }

    /** Returns the cluster's members, sorted by ID, as of the last membership change that this member has applied. */
    public List<Member> members() {
        return running() == null ? List.of() : engine().view().members();
    }

    /**
     * Asks a member, such as the {@link #leader}, for the {@linkplain RaftBuilder#attribute attributes} that it publishes.
     *
     * @return a future that completes with the attributes, which are empty if the member runs an older release of
     *     Coracle. It fails with an {@link IOException} if the member does not respond within the request timeout
     */
    public CompletableFuture<Map<String, String>> attributes(Member member) {
        return request(engine -> engine.attributesOf(member.id(), member.address()));
    }

    /** Returns the {@link RaftBuilder#applicationVersion} with which this member was started. */
    public int applicationVersion() {
        return engineOrRoot().context().versions().own().application();
    }

    /**
     * Returns the lowest application version among all members, including learners, as last heard by this member. The
     * value lags by up to three election timeouts, and decreases after a rollback. A member that has not responded yet
     * is assumed to run the cluster's minimum application version. Use the value to decide which features to offer, but
     * never inside {@code apply}, because it is not deterministic.
     */
    public int lowestApplicationVersion() {
        return engineOrRoot().context().versions().lowestApplicationVersion();
    }

    /**
     * Returns the minimum application version that a member needs to start or join, as of the last entry that this
     * member has applied.
     *
     * @see RaftBuilder#commandVersion
     */
    public int requiredApplicationVersion() {
        return engineOrRoot().context().versions().required().application();
    }

    /**
     * Returns this member's current Raft status. Blocks until the member's event loop has processed the request.
     *
     * @throws RaftException if the member has stopped or is not participating in the cluster yet
     */
    public RaftStatus status() {
        return await(statusAsync());
    }

    /**
     * Returns the earliest expiry time in this member's TLS certificate chain. The result is empty without TLS, or if
     * the credentials do not expose their certificate. This method does not block.
     */
    public Optional<Instant> certificateExpiry() {
        return engineOrRoot().context().certificateExpiry();
    }

    /**
     * Returns a future that completes with this member's current Raft status. This is the non-blocking form of
     * {@link #status()}.
     */
    public CompletableFuture<RaftStatus> statusAsync() {
        return inspect((engine, reply) -> engine.status().status(deadline(), reply));
    }

    /** Returns the {@linkplain RaftBuilder#clusterName name} of this member's cluster. */
    public String clusterName() {
        return engineOrRoot().context().identity().clusterName();
    }

    /** Returns the cluster's ID, which is never 0. A cluster gets a new ID when it is restored or recovered. */
    public long clusterId() {
        return engine().context().identity().clusterId();
    }

    boolean mayHavePredecessor() {
        return engine().settings().mayHavePredecessor;
    }

    /** Returns the wire protocol (dialect) that the cluster uses. */
    public Dialect dialect() {
        return engineOrRoot().context().identity().dialect();
    }

    /**
     * Collects a status report from every member. If a member does not respond, its report contains only the reason for
     * the failure.
     *
     * @return a future that completes with the reports, sorted by member ID
     */
    public CompletableFuture<List<MemberReport>> reports() {
        return inspect((engine, reply) -> engine.reports().collect(deadline(), reply));
    }

    /**
     * Checks whether the given member can be stopped now, by asking all members whether a majority could still commit
     * without it.
     *
     * @return a future that completes with the verdict
     */
    public CompletableFuture<StopCheck> canStop(long id) {
        return inspect((engine, reply) -> engine.reports()
                .collect(
                        deadline(),
                        ReplyCallbackFactory.onDone(
                                reply, reports -> reply.done(SafeStopEvaluator.ofMember(id, reports)))));
    }

    /**
     * Checks that all members have the same state, by comparing digests of their snapshots at one log index. Commands
     * continue meanwhile, and no member is stopped if the states differ. Members that are down, are too slow, or run a
     * version without this feature are reported as not compared.
     *
     * <p>Verification requires a leader and Coracle's native protocol, and takes at least one election timeout.
     * Starting a verification aborts one that is still running.
     *
     * @param timeout the maximum time to wait, greater than 0; allow for each member to serialize its state up to twice
     * @return a future that completes with the result of the comparison
     */
    public CompletableFuture<Verification> verify(Duration timeout) {
        return request(engine -> verify(engine, timeout));
    }

    private CompletableFuture<Verification> verify(RaftMemberComponents<C, R, S> engine, Duration timeout) {
        PendingRequestTracker requests = engine.requests();
        ClusterStateVerifier verifier = engine.newVerifier(requests.deadline(timeout));
        RequestPromise<Verification> promise = requests.newPromise();
        PendingRequestTracker.Request<Verification> request =
                requests.newRequest(promise, PendingRequestTracker.REQUEST_OVERHEAD_BYTES);
        if (!request.tryAdmit()) {
            return promise;
        }
        if (dialect() == Dialect.NATIVE) {
            verifier.run(members(), request);
        } else {
            request.failed(ReplyCallbackFactory.refused("a cluster of raft-rs's dialect cannot be verified"));
        }
        return promise;
    }

    /**
     * Returns this member's view of the pending events, timers and messages, without blocking. Only the leader also
     * reports why delivery is delayed.
     */
    public EffectsStatus effectsStatus() {
        return engine().effects().status();
    }

    /** Returns the administrative operations for this group's pending events, timers and messages. */
    public EffectsControl effects() {
        return OutboxAdminClient.of(engine().requests(), engine().effects().control());
    }

    /**
     * Transfers leadership to the voter with the given ID, unless it already leads. That voter then stays the leader
     * until the next election, even if another has a higher {@linkplain RaftBuilder#priority priority}.
     *
     * @return a future that completes when that voter is the leader
     */
    public CompletableFuture<@Nullable Void> transferLeadership(long id) {
        return send(new TransferLeadershipTask(id));
    }

    /**
     * Makes this member start an election now. Check {@link #leader} for the outcome. To replace a healthy leader, use
     * {@link #transferLeadership} instead.
     *
     * <p>The call has no effect during the first election timeout after a restart. It also has no effect for one
     * election timeout after this member last heard from a leader, if that leader still accepts connections or may hold
     * a {@linkplain Consistency#LEASE lease}.
     */
    public void campaign() {
        RaftNode node = running() == null ? null : engine().node().get();
        if (node != null) {
            node.campaign(deadline(), ReplyCallbackFactory.ignored());
        }
    }

    /**
     * Makes this member give up its leadership and advance to the next term. Any member, including this one, may win
     * the following election.
     *
     * @param term the term in which this member must currently be the leader for the request to succeed
     * @return a future that completes when the member has stepped down, or fails if it is not the leader in that term
     */
    // Suppresses a false warning: the null checker does not know that a Void is always null.
    @SuppressWarnings("NullAway")
    public CompletableFuture<@Nullable Void> stepDown(long term) {
        return this.<@Nullable Void>inspect((engine, reply) -> engine.leadership()
                .stepDown(term, deadline(), ReplyCallbackFactory.onDone(reply, done -> reply.done(null))));
    }

    /**
     * Completes a joint-consensus membership change that is waiting for an explicit transition to the new
     * configuration.
     *
     * @return a future that completes when the joint configuration has ended, or fails if the configuration is not
     *     joint
     */
    public CompletableFuture<@Nullable Void> leaveJoint() {
        return send(new LeaveJointConsensusTask());
    }

    /**
     * Takes a snapshot of this member's state. If this member can reach the leader, the snapshot includes every command
     * that was acknowledged before the call. Otherwise, the member logs a warning and takes a snapshot of what it knows
     * to be committed.
     *
     * @return a future that completes within {@link RaftBuilder#requestTimeout} with the last log index that the
     *     snapshot covers
     */
    public CompletableFuture<Long> snapshot() {
        return request(engine -> {
            RequestPromise<Long> promise = engine.requests().newPromise();
            Reply<Long> answer = engine.requests().newRequest(promise, 0);
            engine.snapshots()
                    .take(deadline(), ReplyCallbackFactory.onDone(answer, snapshot -> answer.done(snapshot.index())));
            return promise;
        });
    }

    /**
     * Writes a backup of the cluster to a stream, from which {@link StoppedMember#restore} can create a new cluster.
     * The backup contains every command that was acknowledged before the call, and possibly later ones. This method
     * takes a snapshot and blocks until it has been written, so it must not be called from a query or from the state
     * machine.
     *
     * <p>The backup counts as the {@linkplain #lastBackup last backup} once the stream has been flushed, so
     * use a stream whose data is durable by then, such as a file that was opened with {@code SYNC}. A
     * {@linkplain RaftBuilder#backupEvery scheduled backup} counts only after its target has stored it durably.
     *
     * @param out the stream to write to, which is not closed
     * @throws IOException if writing to the stream fails
     * @throws StorageException if the snapshot cannot be read
     * @throws RaftException if there is no leader within {@link RaftBuilder#requestTimeout}, or the member has stopped
     * @throws IllegalStateException if the cluster uses the raft-rs dialect, which does not support backups
     */
    public void backup(OutputStream out) throws IOException, StorageException {
        if (dialect() != Dialect.NATIVE) {
            throw new IllegalStateException(BackupSource.NO_BACKUPS);
        }
        PendingRequestTracker requests = engine().requests();
        RequestPromise<BackupSource.Opened> promise = requests.newPromise();
        engine().backups()
                .open(
                        requests.deadline(PendingRequestTracker.MAX_TIMEOUT),
                        requests.newRequest(promise, 0),
                        promise::fail);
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
            GroupBackupFormat.write(opened.head(), source.data(), entries -> {}, out);
        }
        if (!member.isHosted()) {
            recordBackup(out);
        }
    }

    private void recordBackup(OutputStream out) throws IOException {
        if (LastBackupTracker.flush(out)) {
            RequestPromise<VoidResult> recorded = engine().callbacks().newUnguardedPromise();
            engine().context().lastBackup().completed(() -> recorded.answer(VoidResult.DONE));
            recorded.join();
        }
    }

    void startBackupSchedule() {
        engine().context()
                .backupScheduler()
                .ifPresent(scheduler -> scheduler.start(() -> await(read(machine -> true)), this::scheduledBackup));
    }

    /** Refuses while a member hangs in its snapshot code, which would otherwise hang one leader after another. */
    private void scheduledBackup(OutputStream out) throws IOException, StorageException {
        PendingRequestTracker requests = engine().requests();
        RequestPromise<Optional<Member>> search = requests.newPromise();
        Reply<Optional<Member>> reply = requests.newRequest(search, 0);
        var unused = new HungSnapshotCaptureDetector(
                        engine().context().caller(),
                        0,
                        requests.route()::schedule,
                        Duration.ofSeconds(5).toNanos())
                .find(members())
                .thenAccept(reply::done);
        Optional<Member> hanging = await(search);
        if (hanging.isPresent()) {
            throw new IOException(HungSnapshotCaptureDetector.describe(hanging.get()));
        }
        backup(out);
    }

    /**
     * Returns the time at which any member or client last completed a backup of the whole running cluster, or an empty
     * optional if no backup is known.
     *
     * <p>This method does not block, so the result may be outdated if this member was down during the last backup. In
     * that case, the call triggers a refresh in the background, and a later call returns the correct time.
     */
    public Optional<Instant> lastBackup() {
        return engineOrRoot().context().lastBackup().time();
    }

    List<String> advice() {
        return engineOrRoot().context().advice();
    }

    boolean isInsecure() {
        return engineOrRoot().settings().insecure;
    }

    static <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RaftException known ? known : e;
        }
    }

    /**
     * Permanently leaves the cluster: this member transfers its leadership if necessary, removes itself from the
     * membership, and stops. The data directory records that the member has left, so a later start with that directory
     * must use {@link RaftBuilder#join}. The last voter cannot leave.
     *
     * @return a future that completes when this member has stopped
     */
    public CompletableFuture<@Nullable Void> leave() {
        return member.isHosted()
                ? refuseChange()
                : engine().requests().withoutResult(reply -> engine().removal().leave(deadline(), reply));
    }

    /**
     * Removes a member from the cluster, under the rules of {@link #change}. Has no effect if the member has already
     * been removed. Passing this member's own ID is equivalent to {@link #leave}.
     *
     * @return a future that completes when the removal has been applied
     */
    public CompletableFuture<@Nullable Void> remove(long id) {
        if (member.isHosted()) {
            return refuseChange();
        }
        return id == id() ? leave() : send(new RemoveMemberTask(id));
    }

    /**
     * Promotes, demotes and removes members. The set of voters changes atomically.
     *
     * <p>The leader makes the change only if each promoted member, and a majority of the new voters, are keeping up
     * with the log. Otherwise, the request is retried for up to {@link RaftBuilder#requestTimeout}.
     *
     * <p>A voter that is being removed may be demoted to a learner first. If the request is interrupted between the
     * demotion and the removal, it fails with an unknown outcome and is safe to retry.
     *
     * @return a future that completes when the change has been applied
     * @throws IllegalArgumentException if {@code changes} is empty
     */
    public CompletableFuture<@Nullable Void> change(MemberChanges changes) {
        return member.isHosted() ? refuseChange() : send(changes.task());
    }

    private CompletableFuture<@Nullable Void> refuseChange() {
        return engineOrRoot()
                .requests()
                .withoutResult(reply -> reply.failed(ReplyCallbackFactory.refused(MemberHandle.MEMBERS_FOLLOW_HOSTS)));
    }

    /**
     * Returns a future that completes with the stop reason when this member has stopped. The future never fails. If the
     * member stopped because it ran out of memory, end the process with {@link Runtime#halt}, because there may not be
     * enough memory for an orderly shutdown.
     *
     * <p>Callbacks run on the thread that stopped the member, and {@link #close} waits up to five seconds for them. All
     * callers share the future, and canceling or completing it has no effect.
     */
    public CompletableFuture<StopReason> stopped() {
        return member.stopped();
    }

    /**
     * Stops this member and blocks until it is down. A leader first transfers its leadership, which takes about one
     * election timeout at most. In-flight requests fail because the member has stopped; if they are already in the log,
     * their outcome is unknown.
     *
     * <p>A {@link DiskStateMachine} with checkpoints then takes one, so that the next start replays no commands. That is
     * abandoned after five seconds. It takes none during the rollback window of an upgrade to level 11, or if a replay
     * might be needed to repair the state.
     *
     * <p>This method waits up to five seconds for a running call to the state machine to return, and up to five seconds
     * for a snapshot that is being written. If the state machine is still busy after that, it cannot be used for a new
     * member until its call returns.
     *
     * <p>Finally, this method waits up to five seconds for the callbacks of {@link #stopped}. It skips that wait if one
     * of those callbacks called this method or is exiting the process.
     *
     * <p>This method is idempotent. It must not be called from a query or from the state machine, because it waits for
     * them.
     */
    @Override
    public void close() {
        if (running() != null) {
            engine().close();
        }
    }

    /**
     * Returns the components that run this member. Returns null if this object is a
     * {@linkplain RaftHost#pendingReplica placeholder} for a replica that has not started yet. A non-null result never
     * changes.
     */
    private @Nullable RaftMemberComponents<C, R, S> running() {
        return member.engine();
    }

    RaftMemberComponents<C, R, S> engine() {
        RaftMemberComponents<C, R, S> engine = running();
        if (engine == null) {
            throw member.notRunning();
        }
        return engine;
    }

    private RaftMemberComponents<?, ?, ?> engineOrRoot() {
        RaftMemberComponents<C, R, S> engine = running();
        return engine == null ? member.root() : engine;
    }

    private Duration timeout() {
        return engineOrRoot().settings().requestTimeout;
    }

    private long deadline() {
        return engineOrRoot().requests().deadline(timeout());
    }

    private <T extends @Nullable Object> CompletableFuture<T> notRunning() {
        return CompletableFuture.<T>failedFuture(member.notRunning());
    }

    private <T extends @Nullable Object> CompletableFuture<T> request(
            Function<RaftMemberComponents<C, R, S>, CompletableFuture<T>> start) {
        RaftMemberComponents<C, R, S> engine = running();
        return engine == null ? this.<T>notRunning() : start.apply(engine);
    }

    private CompletableFuture<@Nullable Void> send(LeaderTask<VoidResult> task) {
        return this.<@Nullable Void>request(engine -> engine.requests().sendVoid(task));
    }

    /**
     * Starts a request that completes without the thread that applies commands. The state machine's {@code apply}
     * method can therefore wait for the result without a deadlock.
     */
    private <T extends @Nullable Object> CompletableFuture<T> inspect(
            BiConsumer<RaftMemberComponents<C, R, S>, Reply<T>> start) {
        return this.<T>request(engine -> {
            RequestPromise<T> promise = engine.callbacks().newUnguardedPromise();
            start.accept(engine, engine.requests().newRequest(promise, 0));
            return promise;
        });
    }
}
