package dev.coracle.etcd.internal.call;

import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Encodes responses straight into gRPC's buffers, so that even a large one takes no heap. */
final class ResponseMarshaller implements MethodDescriptor.Marshaller<EtcdResponse> {
    private ResponseMarshaller() {}

    static MethodDescriptor<byte[], EtcdResponse> method(String name, MethodDescriptor.MethodType type) {
        MethodDescriptor<byte[], byte[]> plain = BytesMarshaller.method(name, type);
        return plain.toBuilder(plain.getRequestMarshaller(), new ResponseMarshaller())
                .build();
    }

    @Override
    public InputStream stream(EtcdResponse response) {
        return new Source(response);
    }

    @Override
    public EtcdResponse parse(InputStream in) {
        throw new UnsupportedOperationException("the server only writes responses");
    }

    @SuppressWarnings("InputStreamSlowMultibyteRead") // gRPC copies this stream with drainTo() and never calls read().
    private static final class Source extends InputStream implements KnownLength, Drainable {
        private final EtcdResponse response;

        Source(EtcdResponse response) {
            this.response = response;
        }

        @Override
        public int available() {
            return response.size();
        }

        @Override
        public int drainTo(OutputStream out) throws IOException {
            response.writeTo(out);
            return response.size();
        }

        @Override
        public int read() {
            throw new UnsupportedOperationException("gRPC drains a response");
        }
    }
}
