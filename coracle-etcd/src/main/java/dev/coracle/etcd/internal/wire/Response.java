package dev.coracle.etcd.internal.wire;

import com.google.protobuf.CodedOutputStream;
import dev.coracle.codec.Measured;
import java.io.IOException;
import java.io.OutputStream;

/** A response whose size is known, but which has not been encoded, so that room can be reserved for it first. */
public final class Response {
    private final Measured<Body> fields;

    Response(Body fields) {
        this.fields = Body.CODEC.measure(fields);
    }

    public int size() {
        return fields.size();
    }

    public void writeTo(OutputStream target) throws IOException {
        CodedOutputStream out =
                CodedOutputStream.newInstance(target, Math.min(size(), CodedOutputStream.DEFAULT_BUFFER_SIZE));
        fields.writeTo(out);
        out.flush();
    }
}
