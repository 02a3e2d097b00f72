package dev.coracle;

import org.jspecify.annotations.Nullable;

/**
 * Describes why a member or host has stopped. Later versions may add record components and kinds, so use the accessors
 * rather than the constructor or record patterns.
 *
 * @param kind the category of the reason
 * @param text a description of what happened and, after a failure, what to do
 * @param cause the exception that caused the failure, or null
 * @param needsRestart whether the process should exit with a failure, so that its supervisor restarts it. This is true
 *     after a failure. With {@link RaftBuilder#removeLostAfter}, it is also true if the member was removed while it was
 *     cut off or paused for about the whole waiting time, or cut off since before its start, and will rejoin at its
 *     next start
 */
public record StopReason(Kind kind, String text, @Nullable Throwable cause, boolean needsRestart) {
    /** Creates a reason that needs a restart only if its kind is {@link Kind#FAILED}. */
    public StopReason(Kind kind, String text, @Nullable Throwable cause) {
        this(kind, text, cause, kind == Kind.FAILED);
    }

    /** The category of the reason why a member or host has stopped. */
    public enum Kind {
        /** The application closed the member. */
        CLOSED,
        /** The member left its cluster through {@link Raft#leave}. */
        LEFT,
        /**
         * The member was removed from the cluster by another member or a client. With the raft-rs wire protocol, a
         * member also considers itself removed if none of the reachable members lists it anymore.
         */
        REMOVED,
        /**
         * The member's disk or state machine failed, an invariant was violated, or the cluster has recorded a different
         * data directory for this member's ID.
         */
        FAILED
    }
}
