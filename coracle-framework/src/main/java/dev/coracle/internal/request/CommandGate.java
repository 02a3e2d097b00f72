package dev.coracle.internal.request;

import dev.coracle.internal.settings.Needs;
import dev.coracle.node.Reply;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Decides on the leader whether a command from outside its group may enter the log. Thread-safe, and never blocks. */
public interface CommandGate {
    /**
     * Runs {@code propose} with the reply for the proposal, or fails {@code reply} with a certain outcome.
     *
     * @param data the command in its envelope
     * @param needed has a version that the cluster requires already
     */
    void pass(
            byte[] data,
            Needs needed,
            long deadlineNanos,
            Reply<@Nullable Object> reply,
            Consumer<Reply<@Nullable Object>> propose);

    /** The data of the entry for a command that is logged at a time. A key gets its expiry here. */
    byte[] entryOf(byte[] data, long nowMillis);
}
