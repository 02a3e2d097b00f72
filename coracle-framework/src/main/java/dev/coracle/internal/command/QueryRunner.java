package dev.coracle.internal.command;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.QueryableStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Refusal;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.future.CallbackDispatcher;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.request.WaitingReply;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Puts clients' queries to the state machine, and ends those that it does not answer by their deadlines. Thread-safe.
 *
 * <p>Clients repeat their queries at a new leader, so one that hangs would hang every member in turn. Invariant: a query
 * begins only in the term in which it arrived, and while this member leads. Once the member has lost leadership, at most one
 * query is therefore in the state machine. The member names it to clients that ask, and refuses it for good if it hangs.
 */
public final class QueryRunner<C, R extends @Nullable Object> {
    /** How often the deadlines of unanswered queries are checked. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** After this time a query counts as slow. Before, a client may confuse it with its own, equal query. */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Less than the three election timeouts after which the node hands leadership over because of a query. */
    private static final int HANG_TIMEOUTS = 2;

    private final StateMachine<C, R> machine;
    private final Codec<C> commands;
    private final Route route;
    private final NodeSlot node;
    private final long hangNanos;

    /** The query that occupies the applier thread, or null. */
    private volatile @Nullable Running running;

    /** By deadline. The thread that removes a query replies to it. Guarded by itself, like the fields below. */
    private final NavigableSet<Unanswered> unanswered = new TreeSet<>((first, second) -> Long.signum(
            first.deadlineNanos != second.deadlineNanos
                    ? first.deadlineNanos - second.deadlineNanos
                    : first.number - second.number));

    private long lastNumber;

    /** Whether a check is scheduled. */
    private boolean checking;

    /** The reply ignores whatever comes after a refusal. */
    private record Running(byte[] query, long sinceNanos, Reply<?> reply) {}

    private final class Unanswered {
        final long number;
        final long deadlineNanos;
        final Reply<R> reply;

        Unanswered(long number, long deadlineNanos, Reply<R> reply) {
            this.number = number;
            this.deadlineNanos = deadlineNanos;
            this.reply = reply;
        }
    }

    public QueryRunner(StateMachine<C, R> machine, Codec<C> commands, Route route, NodeSlot node, long electionNanos) {
        this.machine = machine;
        this.commands = commands;
        this.route = route;
        this.node = node;
        this.hangNanos = HANG_TIMEOUTS * electionNanos;
    }

    /** Runs a query that arrived in a term, and replies now or later. Called on the applier thread. */
    void run(byte[] query, long term, long deadlineNanos, Reply<R> reply) {
        long nowNanos = route.nanoTime();
        // Set before leadership is checked. Other threads check leadership first, so they cannot miss a query that
        // runs.
        running = new Running(query, nowNanos, reply);
        try {
            if (leads() && node.term() == term) {
                answer(query, Math.max(0, deadlineNanos - nowNanos), deadlineNanos, reply);
            } else {
                reply.failed(new Failure(
                        Failure.Kind.NOT_LEADER, node.leader(), "leadership was lost before the query began"));
            }
        } finally {
            running = null;
        }
    }

    private boolean leads() {
        return node.leader() == node.id();
    }

    /** The value of {@link MemberList#slowQuery}. Call it after reading the leader. */
    public long slowQuery() {
        Running query = running;
        return query == null || (leads() && route.nanoTime() - query.sinceNanos < SLOW_NANOS)
                ? 0
                : MemberList.fingerprint(query.query);
    }

    /** Called when the member has stopped leading, or stops. Refuses the running query as soon as it counts as hanging. */
    public void onLeadershipLost() {
        Running query = running;
        if (query == null) {
            return;
        }
        route.schedule(
                () -> {
                    if (query.equals(running) && !leads()) {
                        query.reply.failed(
                                QueryTask.notRepeated("has hung the state machine of " + Ids.nameOf(node.id())));
                    }
                },
                Math.max(0, query.sinceNanos + hangNanos - route.nanoTime()));
    }

    private void answer(byte[] query, long leftNanos, long deadlineNanos, Reply<R> reply) {
        CompletableFuture<R> answer;
        try {
            answer = ApplicationCode.call(
                    bytes -> machine instanceof DecidingStateMachine
                            ? CallbackDispatcher.withoutWaits(() -> ask(bytes, leftNanos))
                            : ask(bytes, leftNanos),
                    query);
        } catch (ApplicationCode.FailedException e) {
            reply.failed(refusal(e.thrown()));
            return;
        }
        if (answer.isDone() && !answer.isCompletedExceptionally()) {
            reply.done(answer.join());
            return;
        }
        Unanswered waiting = add(deadlineNanos, reply);
        var unused = answer.whenComplete((result, failure) -> {
            if (!remove(waiting)) {
                return;
            }
            if (failure == null) {
                reply.done(result);
            } else {
                // A machine that gives up at the deadline, or with its member, has not refused the query.
                reply.failed(isOver(waiting) ? notAnswered() : refusal(failure));
            }
        });
        scheduleCheck();
        if (reply instanceof WaitingReply remote) {
            remote.waits();
        }
    }

    private CompletableFuture<R> ask(byte[] query, long leftNanos) {
        if (machine instanceof QueryableStateMachine<C, R> queryable) {
            return queryable
                    .queryAsync(commands.decode(query), Duration.ofNanos(leftNanos))
                    .toCompletableFuture();
        }
        throw new CommandRefusedException("the state machine does not support client queries: let "
                + machine.getClass().getName() + " implement QueryableStateMachine");
    }

    private static Failure refusal(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException wrapper && wrapper.getCause() != null
                ? wrapper.getCause()
                : thrown;
        return Replies.failure(
                Failure.Kind.COMMAND_REFUSED,
                cause instanceof CommandRefusedException refusal
                        ? refusal.getMessage()
                        : Refusal.HARMFUL_QUERY.words() + "threw: " + ApplicationCode.describe(cause));
    }

    private Unanswered add(long deadlineNanos, Reply<R> reply) {
        synchronized (unanswered) {
            Unanswered query = new Unanswered(++lastNumber, deadlineNanos, reply);
            unanswered.add(query);
            return query;
        }
    }

    private boolean remove(Unanswered query) {
        synchronized (unanswered) {
            return unanswered.remove(query);
        }
    }

    private boolean isOver(Unanswered query) {
        return route.hasStopped() || route.nanoTime() - query.deadlineNanos >= 0;
    }

    private Failure notAnswered() {
        return route.hasStopped()
                ? route.notRunning()
                : Replies.failure(Failure.Kind.TIMED_OUT, "the state machine did not answer in time");
    }

    private void scheduleCheck() {
        synchronized (unanswered) {
            if (checking || unanswered.isEmpty()) {
                return;
            }
            checking = true;
        }
        try {
            route.schedule(this::check, CHECK_NANOS);
        } catch (Error error) {
            // The next query schedules it.
            synchronized (unanswered) {
                checking = false;
            }
            throw error;
        }
    }

    private void check() {
        try {
            for (Unanswered query = takeOverdue(); query != null; query = takeOverdue()) {
                query.reply.failed(notAnswered());
            }
        } finally {
            synchronized (unanswered) {
                checking = false;
            }
            scheduleCheck();
        }
    }

    private @Nullable Unanswered takeOverdue() {
        synchronized (unanswered) {
            return !unanswered.isEmpty() && isOver(unanswered.first()) ? unanswered.pollFirst() : null;
        }
    }
}
