package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Decides on the leader whether a command from outside the group may be appended to the log. Implementations are
 * thread-safe and never block.
 */
public interface CommandAdmissionGate {
    /** Proposes an admitted entry to the Raft node. */
    interface Proposer {
        void propose(byte[] data, long timeMillis, Reply<@Nullable Object> reply);
    }

    /**
     * Admits or refuses a command. An admitted command is passed to {@code propose}, along with a callback for its
     * result. For a refused command, {@code reply} fails with a failure that says that the command was not applied.
     *
     * @param data the log entry's data: the encoded command with its header
     * @param needed the conditions for appending the command. The caller has already ensured that the cluster runs the
     *     required version
     */
    void pass(
            byte[] data,
            CommandAppendPreconditions needed,
            long deadlineNanos,
            Reply<@Nullable Object> reply,
            Proposer propose);

    /**
     * Returns whether this member's wall clock differs so much from the majority's clocks that the member should give
     * up leadership.
     */
    boolean hasWrongClock();
}
