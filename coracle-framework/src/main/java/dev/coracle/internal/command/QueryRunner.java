package dev.coracle.internal.command;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.QueryableStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.request.Route;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Puts clients' queries to the state machine, and ends those that it does not answer by their deadlines. Thread-safe. */
public final class QueryRunner<C, R extends @Nullable Object> {
    /** How often the deadlines of unanswered queries are checked. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final StateMachine<C, R> machine;
    private final Codec<C> commands;
    private final Route route;

    /** The thread that removes a query replies to it. Guarded by itself, like {@link #checking}. */
    private final Set<Unanswered> unanswered = new LinkedHashSet<>();

    private boolean checking;

    private final class Unanswered {
        final long deadlineNanos;
        final Reply<R> reply;

        Unanswered(long deadlineNanos, Reply<R> reply) {
            this.deadlineNanos = deadlineNanos;
            this.reply = reply;
        }
    }

    public QueryRunner(StateMachine<C, R> machine, Codec<C> commands, Route route) {
        this.machine = machine;
        this.commands = commands;
        this.route = route;
    }

    /** Runs a query, and replies now or later. Called on the applier thread. */
    void run(byte[] query, long deadlineNanos, Reply<R> reply) {
        CompletableFuture<R> answer;
        try {
            answer = ApplicationCode.call(bytes -> ask(bytes, deadlineNanos), query);
        } catch (ApplicationCode.FailedException e) {
            reply.failed(refusal(e.thrown()));
            return;
        }
        if (answer.isDone() && !answer.isCompletedExceptionally()) {
            reply.done(answer.join());
            return;
        }
        Unanswered waiting = new Unanswered(deadlineNanos, reply);
        add(waiting);
        var unused = answer.whenComplete((result, failure) -> {
            if (!remove(waiting)) {
                return;
            }
            if (failure == null) {
                reply.done(result);
            } else {
                reply.failed(refusal(failure));
            }
        });
    }

    private CompletableFuture<R> ask(byte[] query, long deadlineNanos) {
        if (machine instanceof QueryableStateMachine<C, R> queryable) {
            Duration left = Duration.ofNanos(Math.max(0, deadlineNanos - route.nanoTime()));
            return queryable.queryAsync(commands.decode(query), left).toCompletableFuture();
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
                        : "the query threw: " + ApplicationCode.describe(cause));
    }

    private void add(Unanswered query) {
        boolean first;
        synchronized (unanswered) {
            unanswered.add(query);
            first = !checking;
            checking = true;
        }
        if (first) {
            route.schedule(this::check, CHECK_NANOS);
        }
    }

    private boolean remove(Unanswered query) {
        synchronized (unanswered) {
            return unanswered.remove(query);
        }
    }

    private void check() {
        boolean stopped = route.hasStopped();
        long nowNanos = route.nanoTime();
        List<Unanswered> overdue;
        boolean again;
        synchronized (unanswered) {
            overdue = unanswered.stream()
                    .filter(query -> stopped || nowNanos - query.deadlineNanos >= 0)
                    .toList();
            overdue.forEach(unanswered::remove);
            again = !unanswered.isEmpty();
            checking = again;
        }
        for (Unanswered query : overdue) {
            query.reply.failed(
                    stopped
                            ? route.notRunning()
                            : Replies.failure(Failure.Kind.TIMED_OUT, "the state machine did not answer in time"));
        }
        if (again) {
            route.schedule(this::check, CHECK_NANOS);
        }
    }
}
