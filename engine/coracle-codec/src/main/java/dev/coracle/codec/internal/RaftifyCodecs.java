package dev.coracle.codec.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.raftify.ChangeConfigArgs;
import dev.coracle.codec.raftify.ChangeConfigResponse;
import dev.coracle.codec.raftify.ChangeConfigResultType;
import dev.coracle.codec.raftify.DebugNodeResponse;
import dev.coracle.codec.raftify.Empty;
import dev.coracle.codec.raftify.GetPeersResponse;
import dev.coracle.codec.raftify.Peer;
import dev.coracle.codec.raftify.Peers;
import dev.coracle.codec.raftify.ProposeArgs;
import dev.coracle.codec.raftify.ProposeResponse;
import dev.coracle.codec.raftify.RequestIdArgs;
import dev.coracle.codec.raftify.RequestIdResponse;
import dev.coracle.codec.raftify.ResultCode;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The protobuf (proto3) codecs for the messages of raftify's service. */
public final class RaftifyCodecs {
    public static final ProtobufCodec<Empty> EMPTY = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Empty empty, ProtobufWriter out) {}

        @Override
        protected Empty read(ProtobufReader in) throws CodecException {
            while (in.next() != 0) {
                in.skip();
            }
            return new Empty();
        }
    };

    public static final ProtobufCodec<Peer> PEER = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Peer peer, ProtobufWriter out) throws IOException {
            out.uint64(1, peer.nodeId());
            out.string(2, peer.addr());
        }

        @Override
        protected Peer read(ProtobufReader in) throws CodecException {
            long nodeId = 0;
            String addr = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> nodeId = in.uint64("Peer.node_id");
                    case 2 -> addr = in.string("Peer.addr");
                    default -> in.skip();
                }
            }
            return new Peer(nodeId, addr);
        }
    };

    public static final ProtobufCodec<Peers> PEERS = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Peers peers, ProtobufWriter out) throws IOException {
            for (Peer peer : peers.peers()) {
                out.message(1, PEER, peer);
            }
        }

        @Override
        protected Peers read(ProtobufReader in) throws CodecException {
            List<Peer> peers = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> peers.add(in.message(PEER, "Peers.peers"));
                    default -> in.skip();
                }
            }
            return new Peers(peers);
        }
    };

    public static final ProtobufCodec<ChangeConfigArgs> CHANGE_CONFIG_ARGS = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(ChangeConfigArgs args, ProtobufWriter out) throws IOException {
            out.strings(1, args.addrs());
            for (ConfChangeSingle change : args.changes()) {
                out.message(2, RaftRsConfChangeCodec.INSTANCE.singles(), change);
            }
        }

        @Override
        protected ChangeConfigArgs read(ProtobufReader in) throws CodecException {
            List<String> addrs = new ArrayList<>();
            List<ConfChangeSingle> changes = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> addrs.add(in.string("ChangeConfigArgs.addrs"));
                    case 2 ->
                        changes.add(in.message(RaftRsConfChangeCodec.INSTANCE.singles(), "ChangeConfigArgs.changes"));
                    default -> in.skip();
                }
            }
            return new ChangeConfigArgs(addrs, changes);
        }
    };

    public static final ProtobufCodec<ChangeConfigResponse> CHANGE_CONFIG_RESPONSE =
            new ProtobufCodec<>(Presence.IMPLICIT) {
                @Override
                protected void write(ChangeConfigResponse response, ProtobufWriter out) throws IOException {
                    out.uint64(1, response.resultType().ordinal());
                    out.uint64s(2, response.assignedIds());
                    out.bytes(3, response.peers());
                    out.bytes(4, response.error().getBytes(StandardCharsets.UTF_8));
                }

                @Override
                protected ChangeConfigResponse read(ProtobufReader in) throws CodecException {
                    ChangeConfigResultType resultType = ChangeConfigResultType.SUCCESS;
                    List<Long> assignedIds = new ArrayList<>();
                    Bytes peers = Bytes.EMPTY;
                    String error = "";
                    for (int number = in.next(); number != 0; number = in.next()) {
                        switch (number) {
                            case 1 ->
                                resultType = in.constant(
                                        ChangeConfigResultType.values(), "ChangeConfigResponse.result_type");
                            case 2 -> in.uint64s(assignedIds, "ChangeConfigResponse.assigned_ids");
                            case 3 -> peers = Bytes.of(in.bytes("ChangeConfigResponse.peers"));
                            case 4 ->
                                error = new String(in.bytes("ChangeConfigResponse.error"), StandardCharsets.UTF_8);
                            default -> in.skip();
                        }
                    }
                    return new ChangeConfigResponse(resultType, assignedIds, peers, error);
                }
            };

    public static final ProtobufCodec<DebugNodeResponse> DEBUG_NODE_RESPONSE = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(DebugNodeResponse response, ProtobufWriter out) throws IOException {
            out.string(1, response.resultJson());
        }

        @Override
        protected DebugNodeResponse read(ProtobufReader in) throws CodecException {
            String resultJson = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> resultJson = in.string("DebugNodeResponse.result_json");
                    default -> in.skip();
                }
            }
            return new DebugNodeResponse(resultJson);
        }
    };

    public static final ProtobufCodec<GetPeersResponse> GET_PEERS_RESPONSE = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(GetPeersResponse response, ProtobufWriter out) throws IOException {
            out.string(1, response.peersJson());
        }

        @Override
        protected GetPeersResponse read(ProtobufReader in) throws CodecException {
            String peersJson = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> peersJson = in.string("GetPeersResponse.peers_json");
                    default -> in.skip();
                }
            }
            return new GetPeersResponse(peersJson);
        }
    };

    public static final ProtobufCodec<ProposeArgs> PROPOSE_ARGS = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(ProposeArgs args, ProtobufWriter out) throws IOException {
            out.bytes(1, args.msg());
        }

        @Override
        protected ProposeArgs read(ProtobufReader in) throws CodecException {
            Bytes msg = Bytes.EMPTY;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> msg = Bytes.of(in.bytes("ProposeArgs.msg"));
                    default -> in.skip();
                }
            }
            return new ProposeArgs(msg);
        }
    };

    public static final ProtobufCodec<ProposeResponse> PROPOSE_RESPONSE = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(ProposeResponse response, ProtobufWriter out) throws IOException {
            out.bytes(1, response.error().getBytes(StandardCharsets.UTF_8));
        }

        @Override
        protected ProposeResponse read(ProtobufReader in) throws CodecException {
            String error = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> error = new String(in.bytes("ProposeResponse.error"), StandardCharsets.UTF_8);
                    default -> in.skip();
                }
            }
            return new ProposeResponse(error);
        }
    };

    public static final ProtobufCodec<RequestIdArgs> REQUEST_ID_ARGS = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(RequestIdArgs args, ProtobufWriter out) throws IOException {
            out.string(1, args.raftAddr());
        }

        @Override
        protected RequestIdArgs read(ProtobufReader in) throws CodecException {
            String raftAddr = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> raftAddr = in.string("RequestIdArgs.raft_addr");
                    default -> in.skip();
                }
            }
            return new RequestIdArgs(raftAddr);
        }
    };

    public static final ProtobufCodec<RequestIdResponse> REQUEST_ID_RESPONSE = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(RequestIdResponse response, ProtobufWriter out) throws IOException {
            out.uint64(1, response.code().ordinal());
            out.uint64(2, response.leaderId());
            out.string(3, response.leaderAddr());
            out.uint64(4, response.reservedId());
            out.bytes(5, response.peers());
            out.bytes(6, response.error().getBytes(StandardCharsets.UTF_8));
        }

        @Override
        protected RequestIdResponse read(ProtobufReader in) throws CodecException {
            ResultCode code = ResultCode.OK;
            long leaderId = 0;
            String leaderAddr = "";
            long reservedId = 0;
            Bytes peers = Bytes.EMPTY;
            String error = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> code = in.constant(ResultCode.values(), "RequestIdResponse.code");
                    case 2 -> leaderId = in.uint64("RequestIdResponse.leader_id");
                    case 3 -> leaderAddr = in.string("RequestIdResponse.leader_addr");
                    case 4 -> reservedId = in.uint64("RequestIdResponse.reserved_id");
                    case 5 -> peers = Bytes.of(in.bytes("RequestIdResponse.peers"));
                    case 6 -> error = new String(in.bytes("RequestIdResponse.error"), StandardCharsets.UTF_8);
                    default -> in.skip();
                }
            }
            return new RequestIdResponse(code, leaderId, leaderAddr, reservedId, peers, error);
        }
    };

    private RaftifyCodecs() {}
}
