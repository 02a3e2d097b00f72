package dev.coracle.internal.requests.command;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.EntityShardHooks;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine;
import dev.coracle.internal.foundation.future.CallbackDispatcher;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LongPollResponseCallback;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import dev.coracle.node.host.NodeProgress;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients' queries on the state machine. Thread-safe.
 *
 * <p>Clients retry queries on a new leader, so a query that hangs could hang every member in turn. To prevent this, a
 * query starts only if this member is still the leader of the term in which the query arrived. After the member loses
 * leadership, at most one query can therefore be running in the state machine. The member tells clients which query
 * that is. If the query hangs, the member fails it with an error that clients do not retry.
 */
public final class QueryRunner<C, R extends @Nullable Object> {
    /** The backoff before a shard's task is submitted again. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * How long a query must run before the leader reports it to clients as slow. Queries are identified only by a
     * fingerprint, so without this delay a client could mistake another client's identical query for its own.
     */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The number of election timeouts after which a query is considered to hang. This must be less than three, because
     * after three election timeouts a leader with a blocked query steps down.
     */
    private static final int HANG_TIMEOUTS = 2;

    /** Limits the queries that wait at the gate. Each costs a probe of the voters, even after its sender has given up. */
    private static final int MAX_GATED = 1024;

    private static final Failure NOT_ADMITTED =
            ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "the leader's application is starting or stopping");

    private final StateMachine<C, R> machine;
    private final Codec<C> commands;
    private final RecordCodecScope.Listener records;
    private final LeaderRequestRouter route;
    private final DeferredRaftNodeReference node;
    private final MembershipAndLeaderTracker view;
    private final long hangNanos;
    private final StaleReadPolicy staleReads;
    private final UnfinishedReads unfinished;

    /** The query that is running on the state machine's thread, or null. */
    private volatile @Nullable Running running;

    private volatile @Nullable Supplier<CompletableFuture<Boolean>> gate;
    private final Semaphore gatePermits = new Semaphore(MAX_GATED);

    /**
     * A query that is running on the state machine's thread. If {@code reply} has been failed because the query hangs,
     * a later result is ignored.
     */
    private record Running(byte[] query, long sinceNanos, Reply<?> reply) {}

    public QueryRunner(
            StateMachine<C, R> machine,
            Codec<C> commands,
            RecordCodecScope.Listener records,
            LeaderRequestRouter route,
            DeferredRaftNodeReference node,
            MembershipAndLeaderTracker view,
            long electionNanos) {
        this.machine = machine;
        this.commands = commands;
        this.records = records;
        this.route = route;
        this.node = node;
        this.view = view;
        this.hangNanos = HANG_TIMEOUTS * electionNanos;
        unfinished = new UnfinishedReads(route);
        staleReads = new StaleReadPolicy(node, route, electionNanos);
        if (machine instanceof EntityShardHooks shard) {
            shard.setApplier(this::runOnApplier);
        }
    }

    private void runOnApplier(Runnable task) {
        if (!route.hasStopped()) {
            node.readAt(
                    0,
                    route.nanoTime() + hangNanos,
                    ReplyCallbackFactory.of(
                            index -> task.run(), failure -> route.schedule(() -> runOnApplier(task), RETRY_NANOS)));
        }
    }

    /**
     * Makes each query on the leader wait for the future that {@code value} returns. If the result is false, the query's
     * sender retries. Null ends the waiting.
     */
    public void setGate(@Nullable Supplier<CompletableFuture<Boolean>> value) {
        gate = value;
    }

    /**
     * Runs a query that arrived in the given term, and completes {@code reply} immediately or later. Must be called on
     * the state machine's thread.
     */
    void run(byte[] query, long term, long deadlineNanos, Reply<R> reply) {
        Supplier<CompletableFuture<Boolean>> current = gate;
        if (current == null) {
            runNow(query, term, deadlineNanos, reply);
            return;
        }
        if (!gatePermits.tryAcquire()) {
            reply.failed(NOT_ADMITTED);
            return;
        }
        var unused = current.get().whenComplete((mayServe, failure) -> {
            gatePermits.release();
            if (failure == null && mayServe) {
                node.readAt(
                        0,
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(reply, index -> runNow(query, term, deadlineNanos, reply)));
            } else {
                reply.failed(NOT_ADMITTED);
            }
        });
    }

    private void runNow(byte[] query, long term, long deadlineNanos, Reply<R> reply) {
        long nowNanos = route.nanoTime();
        // Set the running query before checking leadership. Other threads read the two in the opposite order, so a
        // thread that sees the loss of leadership also sees this query.
        running = new Running(query, nowNanos, reply);
        try {
            if (!leads() || node.term() != term) {
                reply.failed(new Failure(
                        Failure.Kind.NOT_LEADER, node.leader(), "leadership was lost before the query began"));
            } else if (machine instanceof SchemaRecordingStateMachine recording && !recording.servesQueries()) {
                reply.failed(ReplyCallbackFactory.failure(
                        Failure.Kind.NO_LEADER, "the leader has not recorded the application's schemas; see its log"));
            } else {
                answer(query, Math.max(0, deadlineNanos - nowNanos), deadlineNanos, reply);
            }
        } finally {
            running = null;
        }
    }

    /** Returns whether a stale query should run on this replica rather than on another member. */
    public boolean servesStaleQueries() {
        return hasUsableState() && !staleReads.prefersOthers(Objects.requireNonNull(node.get()));
    }

    private boolean hasUsableState() {
        return view.servesStaleReads()
                && view.refusal() == null
                && (!(machine instanceof EntityShardHooks shard) || shard.servesStaleQueries());
    }

    /** Returns the leader's ID if this member keeps up with the leader, and otherwise 0. */
    public long followedLeader() {
        RaftNode started = node.get();
        return started != null && NodeProgress.keepsUp(started) ? node.leader() : RawNode.NONE;
    }

    /**
     * Runs a query on this replica's applied state, whether or not the replica is the leader. A query that does not start
     * fails as {@code NO_LEADER}.
     */
    public void runStale(byte[] query, long deadlineNanos, Reply<R> reply) {
        staleReads.read(deadlineNanos, ReplyCallbackFactory.onDone(reply, index -> {
            if (hasUsableState()) {
                answer(query, Math.max(0, deadlineNanos - route.nanoTime()), deadlineNanos, reply);
            } else {
                reply.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "the local replica is not usable"));
            }
        }));
    }

    private boolean leads() {
        return node.leader() == node.id();
    }

    /**
     * Returns the fingerprint (a hash) of the query that is running in the state machine, or 0 if there is none. The
     * leader also returns 0 until the query has run long enough to be considered slow. The result is sent to clients in
     * {@link MemberList#slowQuery}. A caller that also reports the leader's ID must read that ID first, or it could
     * miss a query that starts in between.
     */
    public long slowQuery() {
        Running query = running;
        return query == null || (leads() && route.nanoTime() - query.sinceNanos < SLOW_NANOS)
                ? 0
                : MemberList.fingerprint(query.query);
    }

    /**
     * Called when the member loses leadership or stops. If a query is running in the state machine, schedules a timer
     * that fails the query if it is still running after the hang timeout.
     */
    public void onLeadershipLost() {
        Running query = running;
        if (query == null) {
            return;
        }
        route.schedule(
                () -> {
                    if (query.equals(running) && !leads()) {
                        query.reply.failed(
                                QueryTask.notRepeated("has hung the state machine of " + MemberIds.nameOf(node.id())));
                    }
                },
                Math.max(0, query.sinceNanos + hangNanos - route.nanoTime()));
    }

    private void answer(byte[] query, long leftNanos, long deadlineNanos, Reply<R> reply) {
        Failure refusal = view.refusal();
        if (refusal != null) {
            reply.failed(refusal);
            return;
        }
        CompletableFuture<R> answer;
        try {
            answer = ApplicationCodeInvoker.call(
                    bytes -> machine instanceof DecidingStateMachine
                            ? CallbackDispatcher.withoutWaits(() -> ask(bytes, leftNanos))
                            : RecordCodecScope.call(records, bytes, () -> ask(bytes, leftNanos)),
                    query);
        } catch (ApplicationCodeInvoker.FailedException e) {
            fail(reply, RpcClientUtils.cause(e.thrown()), false);
            return;
        }
        if (answer.isDone() && !answer.isCompletedExceptionally()) {
            reply.done(answer.join());
            return;
        }
        unfinished.add(answer, deadlineNanos, reply, thrown -> fail(reply, thrown, unfinished.isOver(deadlineNanos)));
        if (reply instanceof LongPollResponseCallback remote) {
            remote.waits();
        }
    }

    private CompletableFuture<R> ask(byte[] query, long leftNanos) {
        if (machine instanceof QueryableStateMachine<C, R> queryable) {
            return queryable
                    .queryAsync(commands.decode(query), Duration.ofNanos(leftNanos))
                    .toCompletableFuture();
        }
        throw new CommandRefusedException(
                Reason.NO_QUERIES.words() + ": let " + machine.getClass().getName()
                        + " implement QueryableStateMachine",
                Reason.NO_QUERIES);
    }

    private void fail(Reply<R> reply, Throwable cause, boolean isOver) {
        if (cause instanceof DiskStateMachine.StorageFailedException) {
            // Reply before stopping the node, so that the client learns that it may retry at another member.
            String text = "a query could not read the state: " + cause.getMessage();
            reply.failed(ReplyCallbackFactory.failure(Failure.Kind.STOPPED, text));
            node.fail(new StorageException(text, cause));
        } else if (cause instanceof DecidingStateMachine.DeferredQueryException) {
            reply.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, String.valueOf(cause.getMessage())));
        } else if (machine instanceof EntityShardHooks
                && cause instanceof RaftException refusal
                && refusal.kind() == RaftException.Kind.OVERLOADED) {
            reply.failed(ReplyCallbackFactory.failure(Failure.Kind.OVERLOADED, String.valueOf(refusal.getMessage())));
        } else if (isOver) {
            reply.failed(unfinished.expiry());
        } else {
            reply.failed(
                    cause instanceof CommandRefusedException refusal
                            ? ReplyCallbackFactory.refused(refusal)
                            : ReplyCallbackFactory.failure(
                                    Failure.Kind.COMMAND_REFUSED,
                                    Reason.QUERY_THREW,
                                    Reason.QUERY_THREW.words() + ApplicationCodeInvoker.describe(cause)));
        }
    }
}
