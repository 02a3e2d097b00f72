package dev.coracle.internal.host;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.hosted.ReplicaCalls;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallHandler;

/** Serves the calls to a host's root group, whose state only hosts may change. */
record RootCalls(CallHandler root) implements CallHandler {
    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        if (from == RawNode.NONE && (ReplicaCalls.isCommand(kind) || kind == CallKind.OPEN_SESSION)) {
            responder.answer(TaskCodec.failure(
                    Replies.refused("this is a RaftHost with many groups; use a HostClient, which names the group")));
        } else {
            root.handle(from, kind, request, responder);
        }
    }

    @Override
    public boolean isEssential(int kind) {
        return root.isEssential(kind);
    }

    @Override
    public long reservedRequestBytes() {
        return root.reservedRequestBytes();
    }
}
