package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.assembly.member.MemberHandle;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.command.StateMachineCallTask;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.SerializationWorkQueue;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.util.function.BooleanSupplier;

/**
 * Handles the remote calls to a hosted replica. Commands are handed to the group's own task queue, because validating
 * them runs application code that may block.
 */
public final class ReplicaCallHandler implements CallHandler {
    private final RpcTable group;
    private final DeferredRaftNodeReference node;
    private final SerializationWorkQueue queue;
    private final BooleanSupplier inTransit;

    /**
     * Creates the call handler of a replica.
     *
     * @param inTransit whether the replica is being moved and may stop at any moment, which would leave the outcome of
     *     a forwarded request unknown
     */
    ReplicaCallHandler(
            RpcTable group, DeferredRaftNodeReference node, SerializationWorkQueue queue, BooleanSupplier inTransit) {
        this.group = group;
        this.node = node;
        this.inTransit = inTransit;
        this.queue = queue;
    }

    @Override
    public boolean isEssential(int kind) {
        return group.find(kind).isEssential();
    }

    @Override
    public int maxInlineBytes(int kind) {
        Rpc<?, ?> call = group.find(kind);
        return call.usesCodecs() || kind == StateMachineCallTask.CALL.number() ? Integer.MAX_VALUE : 0;
    }

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        Rpc<?, ?> call = group.find(kind);
        if (call.needsSettledReplica() && inTransit.getAsBoolean()) {
            responder.answer(LeaderTaskCodec.failure(
                    new Failure(Failure.Kind.NOT_LEADER, node.leader(), "the replica there is being moved")));
        } else if (call.isCommand()) {
            queue.add(new Command(from, kind, request, responder));
        } else if (from == RawNode.NONE && call.changesMembers()) {
            responder.answer(LeaderTaskCodec.failure(ReplyCallbackFactory.refused(MemberHandle.MEMBERS_FOLLOW_HOSTS)));
        } else {
            group.handle(from, kind, request, responder);
        }
    }

    private final class Command implements SerializationWorkQueue.Task {
        private final long from;
        private final int kind;
        private final byte[] request;
        private final Responder responder;

        Command(long from, int kind, byte[] request, Responder responder) {
            this.from = from;
            this.kind = kind;
            this.request = request;
            this.responder = responder;
        }

        @Override
        public void run() {
            try {
                group.handle(from, kind, request, responder);
            } catch (RuntimeException | Error e) {
                responder.unknown("the request failed: " + ApplicationCodeInvoker.describe(e));
            }
        }

        @Override
        public void abandon() {
            responder.answer(LeaderTaskCodec.failure(
                    ReplyCallbackFactory.failure(Failure.Kind.OVERLOADED, SerializationWorkQueue.BLOCKED)));
        }
    }
}
