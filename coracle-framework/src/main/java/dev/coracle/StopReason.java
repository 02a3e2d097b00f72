package dev.coracle;

import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import org.jspecify.annotations.Nullable;

/**
 * Why a node is down. Later versions may add components and kinds: use the accessors.
 *
 * @param kind why
 * @param text what happened and, after a failure, what to do
 * @param cause what failed, or null
 */
public record StopReason(Kind kind, String text, @Nullable Throwable cause) {
    /** Why a node is down. */
    public enum Kind {
        /** It was closed. */
        CLOSED,
        /** It left its cluster by {@link Raft#leave}. */
        LEFT,
        /**
         * Others removed it from the cluster; or, in a cluster of raft-rs's dialect, those that it can ask do not know it
         * any more.
         */
        REMOVED,
        /** Its disk, its state machine or an invariant failed; or the others know its id with another directory. */
        FAILED
    }

    /** Made beforehand, since it is for the moment in which nothing can be made. */
    private static final StopReason OUT_OF_MEMORY = new StopReason(
            Kind.FAILED,
            "the process has run out of memory. Nothing is lost that was acknowledged. End the process, since other parts"
                    + " of it may have failed as well, and give it more memory, or smaller commands and limits",
            null);

    /** The reason of a node that something has failed. */
    static StopReason failure(Throwable cause) {
        try {
            return new StopReason(Kind.FAILED, advice(cause), cause);
        } catch (OutOfMemoryError e) {
            return OUT_OF_MEMORY;
        }
    }

    private static String advice(Throwable cause) {
        if (cause instanceof StorageException || cause instanceof DivergedException) {
            return String.valueOf(cause.getMessage());
        }
        if (cause instanceof OutOfMemoryError) {
            return OUT_OF_MEMORY.text + " (" + cause.getMessage() + ")";
        }
        if (cause instanceof Check.LostEntriesException lost) {
            return lost.isLeadersLoss()
                    ? "the leader has lost entries that were acknowledged: " + lost.getMessage()
                            + ". Its directory, and those"
                            + " of a majority, were put back from older copies or lost what was synced. This member's"
                            + " directory may be the only one that has them: KEEP IT, and copy it first of all. `coracle"
                            + " cluster recover` begins a new cluster with what it has"
                    : "this member has lost entries that it had acknowledged: " + lost.getMessage()
                            + ". Its directory was"
                            + " put back from an older copy, or its disk lost what was synced. It must not take part any"
                            + " more, as others count on what it has forgotten: set the directory aside, remove the"
                            + " member, and let it join again with an empty one";
        }
        return "an invariant is broken, or the state machine failed: " + ApplicationCode.describe(cause)
                + ". Nothing is lost that was acknowledged; find the cause before the node is started again,"
                + " because it will read the same log";
    }
}
