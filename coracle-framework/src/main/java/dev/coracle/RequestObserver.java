package dev.coracle;

import org.jspecify.annotations.Nullable;

/**
 * Hears of each request of this process, for traces. {@code RequestObservations} in {@code coracle-metrics} implements it with
 * Micrometer. It learns none of the application's data, such as commands, keys, names of locks or texts of refusals.
 *
 * <p>No method may block, since it may run on a thread that all groups share. What one throws is logged once, and does not affect the request.
 */
@FunctionalInterface
public interface RequestObserver {
    /** What a request is. Later versions may add kinds. */
    enum Kind {
        /** A command, the opening of a session, or a write to the store. */
        COMMAND,
        /** A query or a read. */
        QUERY,
        /** The wait for a lock, a permit, or the leadership of an election. */
        LOCK,
        /** The release of one of those. */
        UNLOCK
    }

    /** The course of one request. Coracle's threads call it one at a time. */
    interface Trace {
        /** The outcome of a request that has succeeded. */
        String OK = "OK";

        /** The outcome of a wait for a lock that the caller has given up, or whose time has passed. */
        String NOT_ACQUIRED = "NOT_ACQUIRED";

        /** The request goes to the member with this id, or relies on it as the leader. On hosts it is the host's id. */
        void onLeader(long id);

        /** The request is tried again, for a reason such as {@code NOT_LEADER}. */
        void onRetry(String reason);

        /**
         * The last call.
         *
         * @param outcome one of the two constants, or the name of the kind of a {@link RaftException} or {@code StoreException}
         */
        void onEnd(String outcome);
    }

    /**
     * Called on the thread that makes a request.
     *
     * @param group the name of a host's group, and otherwise {@code application} or {@code store}
     * @return null to hear no more of this request
     */
    @Nullable
    Trace onStart(Kind kind, String group);
}
