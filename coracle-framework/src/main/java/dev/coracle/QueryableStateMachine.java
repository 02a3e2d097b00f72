package dev.coracle;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that answers questions of processes that are no members: {@link RaftClient#query}. A question travels as
 * commands do, so it is one of the commands' type, and its answer one of the results'.
 *
 * @param <C> the commands, and the questions among them
 * @param <R> the results, and the answers among them
 */
public interface QueryableStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {
    /**
     * Answers a question, and changes nothing. Runs between two commands on the thread that applies them, so it must be quick.
     * The message of what it throws reaches the client in a {@link CommandRefusedException}; the member continues. A query
     * that hangs costs its member the leadership, and is refused instead of being repeated at the next leader.
     */
    R query(C query);

    /**
     * Answers a question now or later: a long read on another thread, or a {@link RaftClient#poll} when a command has made it
     * true. The members call this method alone, like {@link #query}; by default it calls that.
     *
     * <p>The thread that completes the stage also encodes the answer. Unanswered questions count among the member's pending
     * requests, so limit their number.
     *
     * @param timeLeft after this time the stage is ignored, and the client asks again or gets a timeout. Answer "nothing yet" before.
     */
    default CompletionStage<R> queryAsync(C query, Duration timeLeft) {
        return CompletableFuture.completedFuture(query(query));
    }
}
