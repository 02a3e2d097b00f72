package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import java.io.IOException;

/**
 * An RPC request, together with the IDs of its sender and its target cluster.
 *
 * @param clusterId the ID of the target cluster, or 0 if the caller does not know it yet
 * @param from the caller's member ID, or 0 if it has none
 * @param kind the type of the request, which determines the format of the payload
 * @param clusterKind the kind of application that the cluster must run, or an empty string to accept any
 */
public record CallRequest(long clusterId, long from, int kind, Bytes payload, String clusterKind) {
    /** Whether both requests come from the same caller, and are meant for the same cluster. */
    public boolean hasSameParties(CallRequest other) {
        return clusterId == other.clusterId && from == other.from && clusterKind.equals(other.clusterKind);
    }

    public static final ProtobufCodec<CallRequest> CODEC = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(CallRequest request, ProtobufWriter out) throws IOException {
            out.uint64(1, request.clusterId);
            out.uint64(2, request.from);
            out.uint64(3, request.kind);
            out.bytes(4, request.payload);
            out.string(5, request.clusterKind);
            out.uint64(6, Handshake.LEVEL);
        }

        @Override
        protected CallRequest read(ProtobufReader in) throws CodecException {
            long clusterId = 0;
            long from = 0;
            long kind = 0;
            long level = 0;
            Bytes payload = Bytes.EMPTY;
            String clusterKind = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> clusterId = in.uint64("CallRequest.cluster_id");
                    case 2 -> from = in.uint64("CallRequest.from");
                    case 3 -> kind = in.counter("CallRequest.kind");
                    case 4 -> payload = Bytes.of(in.bytes("CallRequest.payload"));
                    case 5 -> clusterKind = in.string("CallRequest.cluster_kind");
                    case 6 -> level = in.uint64("CallRequest.level");
                    default -> in.skip();
                }
            }
            if (kind > Integer.MAX_VALUE) {
                throw in.malformed("CallRequest.kind", kind + " is more than " + Integer.MAX_VALUE);
            }
            SenderLevel.require(level, "CallRequest.level", in);
            return new CallRequest(clusterId, from, (int) kind, payload, clusterKind);
        }
    };
}
