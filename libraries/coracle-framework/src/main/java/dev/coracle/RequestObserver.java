package dev.coracle;

import org.jspecify.annotations.Nullable;

/**
 * Observes the requests that this process makes, for tracing and metrics. {@code RequestObservations} in
 * {@code coracle-metrics} implements it with Micrometer. An observer never sees application data, such as commands,
 * keys, lock names or refusal messages.
 *
 * <p>The methods must not block, because they may run on a thread that all groups share. An exception is logged once,
 * and does not affect the request.
 */
@FunctionalInterface
public interface RequestObserver {
    /** The kind of an observed request. Later versions may add constants. */
    enum Kind {
        /** A request that writes: a command, the opening of a session, or a write to the key-value store. */
        COMMAND,
        /** A read-only request: a query or a read. */
        QUERY,
        /** An attempt to acquire a lock or a semaphore permit, or to win an application-level leader election. */
        LOCK,
        /**
         * The release of a lock or a semaphore permit, or the resignation from an application-level leader election.
         */
        UNLOCK
    }

    /** Receives the events of one request, from its start to its end. The methods are never called concurrently. */
    interface Trace {
        /** The outcome that {@link #onEnd} receives for a successful request. */
        String OK = "OK";

        /**
         * The outcome that {@link #onEnd} receives if the caller canceled a lock acquisition, or its wait timed out.
         */
        String NOT_ACQUIRED = "NOT_ACQUIRED";

        /**
         * Called to report which leader handles the current attempt of the request.
         *
         * @param id the leader's member ID, or its host ID if the group runs on hosts
         */
        void onLeader(long id);

        /**
         * Called when the request is retried.
         *
         * @param reason the reason for the retry, such as {@code NOT_LEADER}
         */
        void onRetry(String reason);

        /**
         * Called when the request has finished. This is the last call for the request.
         *
         * @param outcome {@link #OK}, {@link #NOT_ACQUIRED}, or, after a {@link RaftException} or
         *     {@code StoreException}, the name of the exception's kind, such as {@code TIMED_OUT}
         */
        void onEnd(String outcome);
    }

    /**
     * Called on the requesting thread when a request starts.
     *
     * @param group the name of the target group if it runs on a {@code RaftHost}. For a standalone cluster,
     *     {@code "store"} if it runs the key-value store, and {@code "application"} if it runs an application's state
     *     machine
     * @return the trace that receives the request's further events, or null to ignore the request
     */
    @Nullable
    Trace onStart(Kind kind, String group);

    /**
     * Called instead of {@link #onStart(Kind, String)} at the start of a command or query that is sent to an entity
     * ({@code coracle-entities}). The default implementation calls that method.
     *
     * @param className the simple name of the command's or query's class
     * @return the trace that receives the request's further events, or null to ignore the request
     */
    default @Nullable Trace onStart(Kind kind, String group, String className) {
        return onStart(kind, group);
    }

    /**
     * Called before each attempt to run a background task that an entity ({@code coracle-entities}) has started. The
     * call is made on the task handler's thread. The returned trace receives only {@link Trace#onEnd}, on that same
     * thread, with the outcome {@code OK}, {@code APPLICATION} or {@code TIMED_OUT}.
     *
     * @param type the name of the task's type
     * @param attempt the number of the attempt, starting at 1
     * @return the attempt's trace, or null to ignore the attempt, as the default implementation does
     */
    default @Nullable Trace onTaskAttempt(String group, String type, int attempt) {
        return null;
    }
}
