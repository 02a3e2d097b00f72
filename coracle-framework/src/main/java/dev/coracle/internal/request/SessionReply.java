package dev.coracle.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * A reply that distinguishes a refusal by the log from other failures, which describe only one try of a session
 * command. A refusal by the log is recorded under the command's sequence number, so it holds for all tries, earlier and
 * later.
 */
public interface SessionReply<T extends @Nullable Object> extends Reply<T> {
    /** Called if the state machine refused the command, or its sequence number belongs to another command. */
    void refusedByLog(Failure refusal);

    /** Reports a refusal by the log. A plain {@link Reply} receives it as an ordinary failure. */
    static void refuse(Reply<?> reply, Failure refusal) {
        if (reply instanceof SessionReply<?> session) {
            session.refusedByLog(refusal);
        } else {
            reply.failed(refusal);
        }
    }
}
