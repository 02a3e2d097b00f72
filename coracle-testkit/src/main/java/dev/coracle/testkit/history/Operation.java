package dev.coracle.testkit.history;

import org.jspecify.annotations.Nullable;

/**
 * One operation of a {@link History}, as its client saw it.
 *
 * @param <I> the type of the input
 * @param <O> the type of the output
 * @param id the operation's number in the history, counted from 0
 * @param firstAttempt the id of the operation that this one retries, or its own id if it is no retry
 * @param client the name of the client that called it
 * @param replica for a stale read, the name of the replica that answers it; otherwise null
 * @param input the request
 * @param outcome whether the operation was done, as far as the client knows
 * @param output the answer, which may be null; always null unless the outcome is {@link Outcome#OK}
 * @param call the time of the call
 * @param end the time at which it returned or the client stopped waiting; {@link Long#MAX_VALUE} until then
 */
public record Operation<I, O extends @Nullable Object>(
        int id,
        int firstAttempt,
        String client,
        @Nullable String replica,
        I input,
        Outcome outcome,
        @Nullable O output,
        long call,
        long end) {
    boolean isStale() {
        return replica != null;
    }
}
