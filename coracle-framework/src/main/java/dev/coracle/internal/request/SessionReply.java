package dev.coracle.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * A reply that distinguishes a refusal by the log from all other failures. Any other failure describes one try of a session's
 * command. A refusal by the log is recorded under the command's number, so it holds for all tries, earlier and later.
 */
public interface SessionReply<T extends @Nullable Object> extends Reply<T> {
    /** The state machine refused the command, or its number belongs to another command. */
    void refusedByLog(Failure refusal);

    /** Reports a refusal by the log; as an ordinary failure to a reply that makes no such distinction. */
    static void refuse(Reply<?> reply, Failure refusal) {
        if (reply instanceof SessionReply<?> session) {
            session.refusedByLog(refusal);
        } else {
            reply.failed(refusal);
        }
    }
}
