package dev.coracle.etcd.internal.wire;

import dev.coracle.codec.internal.ProtobufWriter;
import java.io.IOException;

/** The {@code ResponseHeader}, with which every response begins. */
public record EtcdResponseHeader(long clusterId, long memberId, long revision, long term)
        implements ResponseBodyWriter {
    @Override
    public void writeTo(ProtobufWriter out) throws IOException {
        out.uint64(1, clusterId);
        out.uint64(2, memberId);
        out.int64(3, revision);
        out.uint64(4, term);
    }

    /** Returns a response that consists of this header followed by the given fields. */
    public EtcdResponse with(ResponseBodyWriter rest) {
        return EtcdResponse.of(out -> {
            out.message(1, CODEC, this);
            rest.writeTo(out);
        });
    }
}
