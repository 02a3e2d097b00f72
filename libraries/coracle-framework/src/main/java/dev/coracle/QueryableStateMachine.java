package dev.coracle;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that serves read-only queries from remote clients through {@link RaftClient#query}. Queries are
 * serialized with the command codec and responses with the result codec, so they share the types of commands and
 * results.
 *
 * @param <C> the type of the commands and queries
 * @param <R> the type of the command results and query responses
 */
public interface QueryableStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {
    /**
     * Executes a read-only query and returns the response. This method must not change the state. It runs between
     * commands on the thread that applies them, so it must be fast.
     *
     * <p>If it throws a {@link CommandRefusedException}, the query fails with {@link RaftException.Kind#REFUSED}. Any
     * other exception fails it with {@link RaftException.Kind#APPLICATION}. The member keeps running in both cases. If
     * it hangs, the member gives up its leadership, and the query is refused rather than retried on
     * the next leader.
     */
    R query(C query);

    /**
     * Executes a read-only query whose response may come later, such as a long read on another thread, or a
     * {@link RaftClient#poll} that waits for a state change. Members call this method for every query, on the thread
     * that applies commands. The default implementation delegates to {@link #query}.
     *
     * <p>The thread that completes the stage also encodes the response. Unfinished queries count toward the member's
     * pending requests, so limit their number. Coracle never waits for them or cancels them. The state machine must itself
     * end the queries that use resources which it closes or replaces, for example in {@code restore}.
     *
     * @param timeLeft the time that remains for the response. After that, the response is ignored, and the client
     *     retries or times out. A long poll should complete with a "nothing yet" response before then
     * @return a stage that completes with the response
     */
    default CompletionStage<R> queryAsync(C query, Duration timeLeft) {
        return CompletableFuture.completedFuture(query(query));
    }
}
