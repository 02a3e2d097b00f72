package dev.coracle.internal.request;

import dev.coracle.internal.settings.CommandAppendPreconditions;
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
     * Admits or refuses a command. If the command is admitted, it is passed to {@code propose} together with its
     * callback. Otherwise {@code reply} fails, and the failure says that the command was not applied.
     *
     * @param data the encoded command, including its envelope
     * @param needed the command's requirements. The caller has already ensured that the cluster runs the required
     *     version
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
