package dev.coracle.transport.grpc;

import dev.coracle.codec.internal.RaftRsCodec;
import dev.coracle.codec.internal.RaftifyCodecs;
import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.DebugNodeResponse;
import dev.coracle.codec.raftify.Empty;
import dev.coracle.codec.raftify.GetPeersResponse;
import dev.coracle.codec.raftify.Peers;
import dev.coracle.codec.raftify.ProposeArgs;
import dev.coracle.codec.raftify.ProposeResponse;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.codec.raftify.RequestIdResponse;
import dev.coracle.raft.Message;
import dev.coracle.transport.grpc.internal.raftify.RaftServiceMethods;
import dev.coracle.transport.grpc.internal.unary.UnaryCallSender;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A client for one node's {@code raft_service.RaftService}, the gRPC service of the Rust library raftify, which Coracle
 * nodes also implement. Obtain it from {@link GrpcClient#raftService}. Futures fail with a {@link CallException}, at
 * the latest when their timeout expires. This class is thread-safe.
 */
public final class RaftServiceClient implements RaftifyService {
    private final UnaryCallSender client;
    private final String address;

    /**
     * Creates a client. Applications call {@link GrpcClient#raftService}.
     *
     * @hidden
     */
    public RaftServiceClient(UnaryCallSender client, String address) {
        this.client = client;
        this.address = address;
    }

    /** Requests a node ID with which to join the cluster, and returns a future for the response. */
    @Override
    public CompletableFuture<RequestIdResponse> requestId(RequestIdArgs args, Duration timeout) {
        return call(RaftServiceMethods.REQUEST_ID, args, timeout);
    }

    /**
     * Requests a membership change, and returns a future for the response. To detect a failure, check the response's
     * error field, because raftify reports success in the result type field even if the change failed.
     */
    @Override
    public CompletableFuture<ChangeConfigResponse> changeConfig(ChangeConfigArgs args, Duration timeout) {
        return call(RaftServiceMethods.CHANGE_CONFIG, args, timeout);
    }

    /** Proposes a log entry, and returns a future for the response. */
    public CompletableFuture<ProposeResponse> propose(ProposeArgs args, Duration timeout) {
        return call(RaftServiceMethods.PROPOSE, args, timeout);
    }

    /**
     * Delivers a Raft message to the node, encoded in the raft-rs dialect.
     *
     * @throws IllegalArgumentException if the message cannot be represented in that dialect
     */
    @Override
    public CompletableFuture<Empty> sendMessage(Message message, Duration timeout) {
        return client.call(
                address,
                RaftServiceMethods.SEND_MESSAGE,
                LazilySerializedPayload.of(RaftRsCodec.INSTANCE.messages(), message),
                timeout,
                RaftifyCodecs.EMPTY::decode);
    }

    /** Requests the node's list of members, and returns a future for a response that contains it as JSON. */
    @Override
    public CompletableFuture<GetPeersResponse> getPeers(Duration timeout) {
        return call(RaftServiceMethods.GET_PEERS, new Empty(), timeout);
    }

    /** Replaces the node's list of members and their addresses. */
    public CompletableFuture<Empty> setPeers(Peers peers, Duration timeout) {
        return call(RaftServiceMethods.SET_PEERS, peers, timeout);
    }

    /** Asks the node to leave a joint configuration, which completes a membership change. */
    @Override
    public CompletableFuture<Empty> leaveJoint(Duration timeout) {
        return call(RaftServiceMethods.LEAVE_JOINT, new Empty(), timeout);
    }

    /** Requests the node's Raft status, and returns a future for a response that contains it as JSON. */
    @Override
    public CompletableFuture<DebugNodeResponse> debugNode(Duration timeout) {
        return call(RaftServiceMethods.DEBUG_NODE, new Empty(), timeout);
    }

    /** Asks the node to take a snapshot. */
    public CompletableFuture<Empty> createSnapshot(Duration timeout) {
        return call(RaftServiceMethods.CREATE_SNAPSHOT, new Empty(), timeout);
    }

    private <Q, R> CompletableFuture<R> call(RaftServiceMethods.Typed<Q, R> typed, Q request, Duration timeout) {
        return client.call(
                address,
                typed.method(),
                LazilySerializedPayload.of(typed.request(), request),
                timeout,
                bytes -> typed.response().decode(bytes));
    }
}
