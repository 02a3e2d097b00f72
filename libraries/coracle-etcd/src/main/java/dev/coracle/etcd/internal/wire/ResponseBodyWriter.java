package dev.coracle.etcd.internal.wire;

import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import java.io.IOException;

/**
 * Writes the fields of a response message. It is called twice, to measure and to write, and must produce the same
 * fields each time.
 */
@FunctionalInterface
public interface ResponseBodyWriter {
    ResponseBodyWriter EMPTY = out -> {};

    ProtobufCodec<ResponseBodyWriter> CODEC = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(ResponseBodyWriter body, ProtobufWriter out) throws IOException {
            body.writeTo(out);
        }

        @Override
        protected ResponseBodyWriter read(ProtobufReader in) {
            throw new UnsupportedOperationException("the server only writes responses");
        }
    };

    void writeTo(ProtobufWriter out) throws IOException;
}
