package dev.coracle.node;

import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;

/**
 * Describes why a request did not succeed, or why its outcome is unknown.
 *
 * @param kind the cause of the failure
 * @param leader the id of the current leader, at which the caller may retry; {@link RawNode#NONE} if it is not known
 * @param text a description for people
 * @param reason identifies the failure for Coracle's own modules; applications do not need it
 */
public record Failure(Kind kind, long leader, String text, Reason reason) {
    /** Creates a failure that has no particular reason. */
    public Failure(Kind kind, long leader, String text) {
        this(kind, leader, text, Reason.NONE);
    }
    /** Whether a failed request may have taken effect, and whether it is worth retrying. */
    public enum Certainty {
        /** The request did not take effect, and retrying it will not help. */
        NOT_DONE,
        /** The request did not take effect, and may be retried. */
        RETRY,
        /** The request may have taken effect, may do so later, or may never do so. */
        UNKNOWN
    }

    /**
     * The cause of a request's failure. Later versions may add kinds, so callers should rely on {@link #certainty} for
     * kinds that they do not know.
     */
    public enum Kind {
        /** The request needs the leader, and this node is not the leader. */
        NOT_LEADER(Certainty.RETRY),
        /** No leader was known before the request's deadline. */
        NO_LEADER(Certainty.RETRY),
        /** The node's request queue is full, or the node did not get to the request before its deadline. */
        OVERLOADED(Certainty.RETRY),
        /** The disk has no room for more proposals. */
        NO_SPACE(Certainty.RETRY),
        /** The proposal is larger than the configured maximum. */
        TOO_LARGE(Certainty.NOT_DONE),
        /** The leader is transferring leadership to another node. */
        TRANSFERRING(Certainty.RETRY),
        /** Another configuration change must complete first. */
        CHANGE_PENDING(Certainty.RETRY),
        /**
         * The configuration change is invalid for the current configuration, or it uses {@code ConfChangeV2} and some
         * members may not understand that format.
         */
        REFUSED_CONFIG(Certainty.NOT_DONE),
        /** The leadership transfer did not succeed. */
        REFUSED_TRANSFER(Certainty.RETRY),
        /** The snapshot could not be taken. */
        SNAPSHOT_FAILED(Certainty.RETRY),
        /** The proposal was not committed, because an entry from another leader replaced it in the log. */
        LOST(Certainty.RETRY),
        /** The node lost leadership or stopped before it learned whether the request's entry was committed. */
        UNKNOWN(Certainty.UNKNOWN),
        /** The deadline passed after the request's entry was added to the log, and before the entry was applied. */
        TIMED_OUT(Certainty.UNKNOWN),
        /** The node stopped before it proposed the request. */
        STOPPED(Certainty.RETRY),
        /** The client's session has expired, and this was the first attempt of the request. */
        SESSION_EXPIRED(Certainty.NOT_DONE),
        /**
         * The cluster no longer has a record of the client's session or of the request's sequence number. It therefore
         * cannot tell whether an earlier attempt of the request took effect.
         */
        SESSION_IN_DOUBT(Certainty.UNKNOWN),
        /** An earlier attempt of the request took effect exactly once, but its result is no longer stored. */
        RESULT_GONE(Certainty.UNKNOWN),
        /**
         * The application rejected the command, in its state machine or in a validation before proposing. The state is
         * unchanged.
         */
        COMMAND_REFUSED(Certainty.NOT_DONE);

        private final Certainty certainty;

        Kind(Certainty certainty) {
            this.certainty = certainty;
        }

        /**
         * Returns what this kind of failure means for a request: whether it may have taken effect, and whether to retry
         * it.
         */
        public Certainty certainty() {
            return certainty;
        }
    }

    /** Returns what this failure means for the request: whether it may have taken effect, and whether to retry it. */
    public Certainty certainty() {
        return kind.certainty();
    }
}
