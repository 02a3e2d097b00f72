package dev.coracle.etcd.internal.wire;

import dev.coracle.codec.internal.Measured;
import java.io.IOException;
import java.io.OutputStream;

/** A response that has been measured but not yet encoded, so that memory can be reserved for it first. */
public interface EtcdResponse {
    int size();

    void writeTo(OutputStream target) throws IOException;

    /** Returns a response that encodes the fields of {@code body} as a protobuf message. */
    static EtcdResponse of(ResponseBodyWriter body) {
        Measured<ResponseBodyWriter> fields = ResponseBodyWriter.CODEC.measure(body);
        return new EtcdResponse() {
            @Override
            public int size() {
                return fields.size();
            }

            @Override
            public void writeTo(OutputStream target) throws IOException {
                fields.writeTo(target);
            }
        };
    }
}
