package dev.coracle.etcd.internal.call;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** Passes messages between gRPC and the services as plain bytes. */
public final class BytesMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    private static final BytesMarshaller INSTANCE = new BytesMarshaller();

    private BytesMarshaller() {}

    /** Describes a method by its full name, such as {@code etcdserverpb.KV/Put}. */
    public static MethodDescriptor<byte[], byte[]> method(String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.newBuilder(INSTANCE, INSTANCE)
                .setFullMethodName(name)
                .setType(type)
                .build();
    }

    @Override
    public InputStream stream(byte[] message) {
        return new Source(message);
    }

    @Override
    public byte[] parse(InputStream in) {
        try {
            // A compressed message has no known length. gRPC ends its stream at the size limit.
            return in instanceof KnownLength ? in.readNBytes(in.available()) : in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** gRPC would copy any other stream through a buffer of its own. */
    private static final class Source extends ByteArrayInputStream implements KnownLength, Drainable {
        Source(byte[] bytes) {
            super(bytes);
        }

        @Override
        public int drainTo(OutputStream out) throws IOException {
            return (int) transferTo(out);
        }
    }
}
