package dev.coracle.testkit.history;

import org.jspecify.annotations.Nullable;

/**
 * One operation of a {@link History}, as its client saw it.
 *
 * @param <I> the type of the input
 * @param <O> the type of the output
 * @param id the operation's number in the history, counted from 0
 * @param firstAttempt the ID of the operation that this one retries, or its own ID if it is not a retry
 * @param client the name of the client that called the operation
 * @param replica for a stale read, the name of the replica that serves it; otherwise null
 * @param input the request
 * @param outcome whether the operation took effect, as far as the client knows
 * @param output the response, which may be null; always null unless the outcome is {@link Outcome#OK}
 * @param call the time at which the client called the operation
 * @param end the time at which the operation returned or the client stopped waiting; {@link Long#MAX_VALUE} while it is
 *     pending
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
