package dev.coracle.etcd.internal.call;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** A gRPC marshaller that passes messages through as byte arrays. */
public final class BytesMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    private static final BytesMarshaller INSTANCE = new BytesMarshaller();

    private BytesMarshaller() {}

    /** Returns the descriptor of the gRPC method with the given full name, such as {@code etcdserverpb.KV/Put}. */
    public static MethodDescriptor<byte[], byte[]> method(String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.newBuilder(INSTANCE, INSTANCE)
                .setFullMethodName(name)
                .setType(type)
                .build();
    }

    @Override
    public InputStream stream(byte[] message) {
        return new ByteArrayInputStream(message);
    }

    @Override
    public byte[] parse(InputStream in) {
        try {
            // A compressed message has no known length. Reading it to the end is still safe, because gRPC enforces the
            // maximum message size on the stream.
            return in instanceof KnownLength ? in.readNBytes(in.available()) : in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
