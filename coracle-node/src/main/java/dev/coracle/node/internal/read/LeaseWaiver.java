package dev.coracle.node.internal.read;

import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import java.util.Arrays;

/**
 * A leader's statement that no {@link LeaderLease} will rest on the reply to a heartbeat. It is one more byte in the heartbeat's
 * context, so it cannot be lost or reordered apart from that heartbeat. Followers of every version return a context unread.
 */
public final class LeaseWaiver {
    private static final byte MARK = 'W';

    private LeaseWaiver() {}

    public static Message.Heartbeat addTo(Message.Heartbeat heartbeat) {
        int length = heartbeat.context().length();
        byte[] context = Arrays.copyOf(heartbeat.context().array(), length + 1);
        context[length] = MARK;
        return new Message.Heartbeat(
                heartbeat.from(), heartbeat.to(), heartbeat.term(), heartbeat.commit(), Bytes.of(context));
    }

    /** The core's own contexts are empty, or a number of eight bytes. */
    static boolean isIn(Bytes context) {
        int last = context.length() - 1;
        return (last == 0 || last == Long.BYTES) && context.at(last) == MARK;
    }

    /** Restores the core's context in the reply to a heartbeat. Other messages are returned as they are. */
    public static Message removeFrom(Message message) {
        if (!(message instanceof Message.HeartbeatReply reply) || !isIn(reply.context())) {
            return message;
        }
        byte[] context = Arrays.copyOf(reply.context().array(), reply.context().length() - 1);
        return new Message.HeartbeatReply(reply.from(), reply.to(), reply.term(), Bytes.of(context), reply.commit());
    }
}
