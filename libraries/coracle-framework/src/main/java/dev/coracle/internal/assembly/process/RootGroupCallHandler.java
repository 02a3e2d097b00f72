package dev.coracle.internal.assembly.process;

import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.requests.retry.InlineDecoding;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;

/** Passes the calls that name no other group to the root group's table. */
record RootGroupCallHandler(RpcTable table, MemberConfiguration<?, ?, ?> settings) implements CallHandler {
    @Override
    public long reservedRequestBytes() {
        return settings.reservedRequestBytes;
    }

    @Override
    public boolean isEssential(int kind) {
        return table.find(kind).isEssential();
    }

    @Override
    public int maxInlineBytes(int kind) {
        Rpc<?, ?> rpc = table.find(kind);
        if (settings.isHost()) {
            return 0;
        } else if (rpc.isCommand() && !settings.inspectsCommands) {
            return InlineDecoding.maxBytes(settings.commands);
        }
        // A query is decoded on the apply thread.
        return rpc.isQuery() ? InlineDecoding.MAX_BYTES : 0;
    }

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        if (settings.isHost() && from == RawNode.NONE && table.find(kind).isClientAccessToState()) {
            // A host's root group stores the catalogue, whose commands create and drop replicas. Only hosts may access
            // it.
            responder.refuse(Reason.IS_HOST.words() + ", and the request names none of its groups. Use a HostClient");
        } else {
            table.handle(from, kind, request, responder);
        }
    }
}
