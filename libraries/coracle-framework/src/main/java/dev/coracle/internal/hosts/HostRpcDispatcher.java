package dev.coracle.internal.hosts;

import dev.coracle.internal.assembly.member.GroupRpcDispatcher;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Phrase;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Dispatches a host's incoming calls. If the host has registered a handler for the call's kind, the call goes to that
 * handler. Otherwise it goes to the host's root group. All handlers are registered before the port opens.
 */
final class HostRpcDispatcher implements CallHandler {
    interface Handler {
        void handle(ByteReader request, Responder responder) throws MalformedException;
    }

    private final Map<CallKind, Handler> handlers = new EnumMap<>(CallKind.class);
    private final CallHandler root;

    HostRpcDispatcher(CallHandler root) {
        this.root = root;
    }

    void on(CallKind kind, Handler handler) {
        if (handlers.putIfAbsent(kind, handler) != null) {
            throw new IllegalStateException(kind + " already has a handler");
        }
    }

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        CallKind call = CallKind.of(kind);
        Handler handler = handlers.get(call);
        if (handler != null) {
            try {
                handler.handle(new ByteReader(request), responder);
            } catch (MalformedException e) {
                GroupRpcDispatcher.refuse(kind, e, responder);
            }
        } else if (from == RawNode.NONE && call.isClientAccessToState()) {
            // A client's command or query would reach the root group here, so refuse it. The root group stores the
            // catalogue, whose commands create and drop replicas, and only hosts may access it.
            responder.refuse(Phrase.IS_HOST.words() + ", and the request names none of its groups. Use a HostClient");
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

    /**
     * Returns a reply callback that sends the encoded result to the remote caller. On failure, the callback tells the
     * caller whether the request was refused or may have taken effect.
     */
    static <T> Reply<T> answering(Responder responder, Function<T, byte[]> encoder) {
        return ReplyCallbackFactory.of(result -> responder.answer(encoder.apply(result)), failure -> {
            if (failure.certainty() == Failure.Certainty.UNKNOWN) {
                responder.unknown(MemberIds.namingHosts(failure.text()));
            } else {
                responder.refuse(MemberIds.namingHosts(failure.text()));
            }
        });
    }

    /**
     * Returns a reply callback for a request that has no result. It sends an empty response on success, and reports a
     * failure as {@link #answering} does.
     */
    static Reply<VoidResult> confirming(Responder responder) {
        return answering(responder, done -> new byte[0]);
    }
}
