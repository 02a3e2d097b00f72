package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.raft.Bytes;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The codec for a bundle, which is a batch of requests that is sent as the payload of one {@link CallPart}. Consecutive
 * requests for the same cluster are encoded as one section, so that the cluster ID and the caller's ID are written only
 * once. The order of the requests is preserved.
 */
public final class RequestBatchCodec {
    /** The maximum number of requests in one batch. */
    public static final int MAX_REQUESTS = 1024;

    private record Request(int kind, Bytes payload) {}

    private static final ProtobufCodec<Request> REQUEST = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Request request, ProtobufWriter out) throws IOException {
            out.uint64(1, request.kind);
            out.bytes(2, request.payload);
        }

        @Override
        protected Request read(ProtobufReader in) throws CodecException {
            long kind = 0;
            Bytes payload = Bytes.EMPTY;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> kind = in.counter("Bundle.kind");
                    case 2 -> payload = Bytes.of(in.bytes("Bundle.payload"));
                    default -> in.skip();
                }
            }
            if (kind > Integer.MAX_VALUE) {
                throw in.malformed("Bundle.kind", kind + " is more than " + Integer.MAX_VALUE);
            }
            return new Request((int) kind, payload);
        }
    };

    private static final ProtobufCodec<List<CallRequest>> SECTION = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(List<CallRequest> section, ProtobufWriter out) throws IOException {
            CallRequest head = section.get(0);
            out.uint64(1, head.clusterId());
            out.uint64(2, head.from());
            out.string(3, head.clusterKind());
            for (CallRequest request : section) {
                out.message(4, REQUEST, new Request(request.kind(), request.payload()));
            }
            out.uint64(5, Handshake.LEVEL);
        }

        @Override
        protected List<CallRequest> read(ProtobufReader in) throws CodecException {
            long clusterId = 0;
            long from = 0;
            long level = 0;
            String clusterKind = "";
            List<Request> requests = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> clusterId = in.uint64("Bundle.cluster_id");
                    case 2 -> from = in.uint64("Bundle.from");
                    case 3 -> clusterKind = in.string("Bundle.cluster_kind");
                    case 4 -> requests.add(in.message(REQUEST, "Bundle.request"));
                    case 5 -> level = in.uint64("Bundle.level");
                    default -> in.skip();
                }
                checkCount(requests, in);
            }
            SenderLevel.require(level, "Bundle.level", in);
            List<CallRequest> section = new ArrayList<>(requests.size());
            for (Request request : requests) {
                section.add(new CallRequest(clusterId, from, request.kind, request.payload, clusterKind));
            }
            return section;
        }
    };

    public static final ProtobufCodec<List<CallRequest>> CODEC = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(List<CallRequest> requests, ProtobufWriter out) throws IOException {
            int start = 0;
            for (int end = 1; end <= requests.size(); end++) {
                if (end == requests.size() || !requests.get(end).hasSameParties(requests.get(start))) {
                    out.message(1, SECTION, requests.subList(start, end));
                    start = end;
                }
            }
        }

        @Override
        protected List<CallRequest> read(ProtobufReader in) throws CodecException {
            List<CallRequest> requests = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                if (number == 1) {
                    requests.addAll(in.message(SECTION, "Bundle.section"));
                    checkCount(requests, in);
                } else {
                    in.skip();
                }
            }
            return requests;
        }
    };

    private RequestBatchCodec() {}

    private static void checkCount(List<?> requests, ProtobufReader in) throws CodecException {
        if (requests.size() > MAX_REQUESTS) {
            throw in.malformed("Bundle.request", "more than " + MAX_REQUESTS + " in one bundle");
        }
    }
}
