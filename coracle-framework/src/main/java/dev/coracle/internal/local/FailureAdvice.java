package dev.coracle.internal.local;

import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.state.DivergedException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;

/** Turns the failure that stops a member into advice for its operator. */
final class FailureAdvice {

    static final String OUT_OF_MEMORY =
            "the process has run out of memory. Nothing is lost that was acknowledged. End the process, since other parts"
                    + " of it may have failed as well, and give it more memory, or smaller commands and limits";

    private FailureAdvice() {}

    static String of(Throwable cause) {
        if (cause instanceof StorageException || cause instanceof DivergedException) {
            return String.valueOf(cause.getMessage());
        }
        if (cause instanceof OutOfMemoryError) {
            return OUT_OF_MEMORY + " (" + cause.getMessage() + ")";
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
