package dev.coracle.transport.grpc.internal.raftify;

import dev.coracle.codec.internal.ProtobufCodec;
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
import dev.coracle.transport.grpc.internal.unary.GrpcMethods;
import io.grpc.MethodDescriptor;

/** The methods of raftify's service. */
public final class RaftServiceMethods {
    static final String SERVICE = "raft_service.RaftService";

    /** A method with the codecs of its request and of its response. */
    public record Typed<Q, R>(GrpcMethods.Method method, ProtobufCodec<Q> request, ProtobufCodec<R> response) {}

    public static final Typed<RequestIdArgs, RequestIdResponse> REQUEST_ID =
            typed("RequestId", RaftifyCodecs.REQUEST_ID_ARGS, RaftifyCodecs.REQUEST_ID_RESPONSE);
    public static final Typed<ChangeConfigArgs, ChangeConfigResponse> CHANGE_CONFIG =
            typed("ChangeConfig", RaftifyCodecs.CHANGE_CONFIG_ARGS, RaftifyCodecs.CHANGE_CONFIG_RESPONSE);
    public static final Typed<ProposeArgs, ProposeResponse> PROPOSE =
            typed("Propose", RaftifyCodecs.PROPOSE_ARGS, RaftifyCodecs.PROPOSE_RESPONSE);
    public static final Typed<Empty, GetPeersResponse> GET_PEERS =
            typed("GetPeers", RaftifyCodecs.EMPTY, RaftifyCodecs.GET_PEERS_RESPONSE);
    public static final Typed<Peers, Empty> SET_PEERS = typed("SetPeers", RaftifyCodecs.PEERS, RaftifyCodecs.EMPTY);
    public static final Typed<Empty, Empty> LEAVE_JOINT = typed("LeaveJoint", RaftifyCodecs.EMPTY, RaftifyCodecs.EMPTY);
    public static final Typed<Empty, DebugNodeResponse> DEBUG_NODE =
            typed("DebugNode", RaftifyCodecs.EMPTY, RaftifyCodecs.DEBUG_NODE_RESPONSE);
    public static final Typed<Empty, Empty> CREATE_SNAPSHOT =
            typed("CreateSnapshot", RaftifyCodecs.EMPTY, RaftifyCodecs.EMPTY);

    /** Carries one Raft message. The transport handles it itself. */
    public static final GrpcMethods.Method SEND_MESSAGE = unary("SendMessage");

    /**
     * The {@link #SEND_MESSAGE} method, declared as a streaming call. The bytes on the wire are the same, but gRPC
     * reports when a call is ready for writing only if it is a streaming call.
     */
    static final GrpcMethods.Method SEND_WHEN_READY =
            new GrpcMethods.Method(SERVICE, "SendMessage", MethodDescriptor.MethodType.CLIENT_STREAMING);

    private RaftServiceMethods() {}

    private static <Q, R> Typed<Q, R> typed(String name, ProtobufCodec<Q> request, ProtobufCodec<R> response) {
        return new Typed<>(unary(name), request, response);
    }

    static GrpcMethods.Method unary(String name) {
        return new GrpcMethods.Method(SERVICE, name, MethodDescriptor.MethodType.UNARY);
    }
}
