package dev.coracle.internal.rpc;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallHandler;

/**
 * Names the member for which a call is meant, after the request's other fields. A stale name may lead the call to another member
 * of the same cluster. Released versions ignore the id, and 0 means any member.
 */
public final class Receiver {
    private Receiver() {}

    public static byte[] append(ByteWriter request, long id) {
        return request.int64(id).toByteArray();
    }

    /** Ends a call that is meant for another member like a broken connection, so that it may be tried again. */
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
        return Ids.nameOf(actualId) + " listens there";
    }
}
