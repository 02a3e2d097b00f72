package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.codec.internal.ProtobufOutput;
import dev.coracle.raft.Check;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The descriptors of Coracle's gRPC methods. They send a {@link LazilySerializedPayload} and receive raw bytes. Handlers decode the
 * bytes themselves, so that a malformed message gets an error reply instead of being logged by gRPC.
 */
public final class GrpcMethods {
    /** The name of the gRPC service through which Coracle nodes communicate. */
    public static final String PEER_SERVICE = "coracle.Peer";

    /**
     * The unary method for single requests. The caller sends a {@link CallRequest}, and receives the encoded response.
     */
    public static final Method CALL = new Method(PEER_SERVICE, "Call", MethodType.UNARY);

    /** The stream with which the members of outdated releases begin. It is served only to refuse them. */
    static final Method MESSAGES = new Method(PEER_SERVICE, "Messages", MethodType.BIDI_STREAMING);

    private GrpcMethods() {}

    /** The client's and the server's descriptor of one method. */
    public static final class Method {
        public final MethodDescriptor<LazilySerializedPayload, byte[]> client;
        public final MethodDescriptor<byte[], LazilySerializedPayload> server;

        public Method(String service, String name, MethodType type) {
            String fullName = MethodDescriptor.generateFullMethodName(service, name);
            client = MethodDescriptor.newBuilder(new PayloadMarshaller(), new BytesMarshaller())
                    .setType(type)
                    .setFullMethodName(fullName)
                    .build();
            server = MethodDescriptor.newBuilder(new BytesMarshaller(), new PayloadMarshaller())
                    .setType(type)
                    .setFullMethodName(fullName)
                    .build();
        }
    }

    private static final class PayloadMarshaller implements MethodDescriptor.Marshaller<LazilySerializedPayload> {
        @Override
        public InputStream stream(LazilySerializedPayload payload) {
            return new PayloadStream(payload);
        }

        @Override
        public LazilySerializedPayload parse(InputStream stream) {
            throw Check.unreachable("payloads are only sent");
        }
    }

    private static final class BytesMarshaller implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] bytes) {
            throw Check.unreachable("byte arrays are only received");
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                if (!(stream instanceof KnownLength)) {
                    // The length is unknown because a third-party client compressed the message. Reading to the end is
                    // still safe, because gRPC enforces the maximum message size on the stream.
                    return stream.readAllBytes();
                }
                byte[] bytes = new byte[stream.available()];
                int read = stream.readNBytes(bytes, 0, bytes.length);
                Check.that(read == bytes.length, "%d bytes of a message of %d", read, bytes.length);
                return bytes;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Adapts a payload to the {@code InputStream} that gRPC expects. gRPC normally calls {@code drainTo}, which needs
     * no intermediate array. The {@code read} methods are only a fallback.
     */
    private static final class PayloadStream extends InputStream implements Drainable, KnownLength {
        private static final int BUFFER_BYTES = 4096;

        private final LazilySerializedPayload payload;
        private @Nullable ByteArrayInputStream rest;
        private boolean drained;

        PayloadStream(LazilySerializedPayload payload) {
            this.payload = payload;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            Check.that(rest == null && !drained, "a payload is written only once");
            drained = true;
            int size = payload.size();
            // A small buffer is enough, because ProtobufOutput writes larger fields, such as an entry's data,
            // directly to the target.
            ProtobufOutput out = ProtobufOutput.of(target, Math.min(size, BUFFER_BYTES));
            payload.writeTo(out);
            out.flush();
            return size;
        }

        @Override
        public int available() {
            if (rest != null) {
                return rest.available();
            }
            return drained ? 0 : payload.size();
        }

        @Override
        public int read() throws IOException {
            return rest().read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return rest().read(target, offset, length);
        }

        private ByteArrayInputStream rest() throws IOException {
            if (rest == null) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream(payload.size());
                drainTo(bytes);
                rest = new ByteArrayInputStream(bytes.toByteArray());
            }
            return rest;
        }
    }
}
