package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.CallHandler;

/**
 * Writes and checks the ID of a call's intended receiver, which follows the other fields of the request. The check is
 * needed because a stale host name can lead a call to a different member of the same cluster. Older releases ignore the
 * ID, and 0 matches any member.
 */
public final class ReceiverIdCheck {
    private ReceiverIdCheck() {}

    public static byte[] append(ByteWriter request, long id) {
        return request.int64(id).toByteArray();
    }

    /**
     * Returns whether a call is addressed to this member. If not, the call is failed like a broken connection, so that
     * the sender may retry it.
     */
    public static boolean accepts(ByteReader rest, long ownId, CallHandler.Responder responder)
            throws MalformedException {
        long named = rest.hasMore() ? rest.int64("receiver") : RawNode.NONE;
        boolean meant = named == RawNode.NONE || named == ownId;
        if (!meant) {
            responder.unknown(mistaken(ownId));
        }
        return meant;
    }

    public static String mistaken(long actualId) {
        return MemberIds.nameOf(actualId) + " listens there";
    }
}
