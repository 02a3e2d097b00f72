package dev.coracle.internal.hosts;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.replicas.OwnProfile;
import dev.coracle.internal.hosts.root.Mover;
import dev.coracle.internal.member.GroupCalls;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.status.PlacementCall;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.CallHandler.Responder;
import java.util.function.Function;

/** Answers the calls about the places of replicas, and passes all others on. */
record PlacementCalls(CallHandler next, Mover mover, OwnProfile profile) implements CallHandler {
    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        ByteReader in = new ByteReader(request);
        try {
            switch (kind) {
                case CallKind.HOST_PROFILE -> responder.answer(profile.get().encode());
                case CallKind.PLACEMENT -> mover.status(answering(responder, PlacementCall::encode));
                case CallKind.MOVE_REPLICA ->
                    mover.move(
                            in.text("group"),
                            in.int64("from"),
                            in.int64("to"),
                            answering(responder, done -> new byte[0]));
                case CallKind.PAUSE_MOVES ->
                    mover.setPaused(in.bool("paused"), answering(responder, done -> new byte[0]));
                default -> next.handle(from, kind, request, responder);
            }
        } catch (MalformedException e) {
            GroupCalls.refuse(kind, e, responder);
        }
    }

    /** A reply that tells the caller whether a failed request may have taken effect. */
    static <T> Reply<T> answering(Responder responder, Function<T, byte[]> encoder) {
        return Replies.of(result -> responder.answer(encoder.apply(result)), failure -> {
            if (failure.certainty() == Failure.Certainty.UNKNOWN) {
                responder.unknown(failure.text());
            } else {
                responder.refuse(failure.text());
            }
        });
    }

    @Override
    public boolean isEssential(int kind) {
        return next.isEssential(kind);
    }

    @Override
    public long reservedRequestBytes() {
        return next.reservedRequestBytes();
    }
}
