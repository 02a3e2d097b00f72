package dev.coracle.node.internal.read;

import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import java.util.Arrays;

/**
 * A flag on a heartbeat, which promises that the leader will not use that heartbeat to obtain a {@link LeaderLease}. If
 * the leader then crashes, the follower has no lease to respect, and may vote without waiting for the election timeout.
 *
 * <p>The flag is an extra byte in the heartbeat's context. A follower that does not support the flag simply echoes the
 * whole context in its response.
 */
public final class LeaderLeaseOptOutFlag {
    private static final byte MARK = 'W';

    private LeaderLeaseOptOutFlag() {}

    public static Message.Heartbeat addTo(Message.Heartbeat heartbeat) {
        int length = heartbeat.context().length();
        byte[] context = Arrays.copyOf(heartbeat.context().array(), length + 1);
        context[length] = MARK;
        return new Message.Heartbeat(
                heartbeat.from(), heartbeat.to(), heartbeat.term(), heartbeat.commit(), Bytes.of(context));
    }

    /**
     * Tells whether the context of a heartbeat or its reply ends with the waiver byte, by which a leader renounces its
     * lease. The Raft core's own contexts have 0 or 8 bytes, so a context with a waiver has 1 or 9.
     */
    static boolean isIn(Bytes context) {
        int last = context.length() - 1;
        return (last == 0 || last == Long.BYTES) && context.at(last) == MARK;
    }

    /**
     * Strips the flag byte from a heartbeat reply's context, so that the Raft core sees its original context. The byte
     * was appended by {@link #addTo} and echoed by the follower. Other messages are returned unchanged.
     */
    public static Message removeFrom(Message message) {
        if (!(message instanceof Message.HeartbeatReply reply) || !isIn(reply.context())) {
            return message;
        }
        byte[] context = Arrays.copyOf(reply.context().array(), reply.context().length() - 1);
        return new Message.HeartbeatReply(reply.from(), reply.to(), reply.term(), Bytes.of(context), reply.commit());
    }
}
