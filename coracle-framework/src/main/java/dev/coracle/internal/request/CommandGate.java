package dev.coracle.internal.request;

import dev.coracle.internal.settings.Needs;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** Decides on the leader whether a command from outside its group may enter the log. Thread-safe, and never blocks. */
public interface CommandGate {
    /** Logs an entry. */
    interface Proposer {
        void propose(byte[] data, long timeMillis, Reply<@Nullable Object> reply);
    }

    /**
     * Runs {@code propose} with the entry and its reply, or fails {@code reply} with a certain outcome.
     *
     * @param data the command in its envelope
     * @param needed has a version that the cluster requires already
     */
    void pass(byte[] data, Needs needed, long deadlineNanos, Reply<@Nullable Object> reply, Proposer propose);

    /** Whether this member's calendar is far from the majority's, so that it would not stay the leader. */
    boolean hasWrongClock();
}
