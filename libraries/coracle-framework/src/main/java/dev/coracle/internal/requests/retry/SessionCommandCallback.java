package dev.coracle.internal.requests.retry;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * A callback for a command of a client session. It distinguishes a command that was committed and then refused when
 * applied (a refusal in the log) from other failures.
 *
 * <p>The difference matters if the command was sent more than once. After an ordinary failure, another attempt may
 * still have been applied. A refusal in the log is stored under the command's sequence number, which all attempts
 * share. It therefore proves that no attempt has been or will be applied.
 */
public interface SessionCommandCallback<T extends @Nullable Object> extends Reply<T> {
    /**
     * Called if the state machine refused the command, or if the command's sequence number was already used by a
     * different command.
     */
    void refusedByLog(Failure refusal);

    /**
     * Reports that a command was committed, and then refused when it was applied. A plain {@link Reply} receives this
     * as an ordinary failure.
     */
    static void refuse(Reply<?> reply, Failure refusal) {
        if (reply instanceof SessionCommandCallback<?> session) {
            session.refusedByLog(refusal);
        } else {
            reply.failed(refusal);
        }
    }
}
