package dev.coracle.transport.grpc.internal.wire;

import com.google.protobuf.CodedOutputStream;
import dev.coracle.codec.Codec;
import dev.coracle.codec.Measured;
import java.io.IOException;

/** Bytes on their way out, written only when gRPC takes them, straight into its buffers. */
public interface Payload {
    /** Nothing. */
    Payload EMPTY = of(new byte[0]);

    /** The exact number of bytes. */
    int size();

    /** Writes them. */
    void writeTo(CodedOutputStream out) throws IOException;

    /** Called by a frame connection that has written the bytes to its socket, or has discarded them. */
    default void release() {}

    /** A value in its codec's bytes. */
    static <T> Payload of(Codec<T> codec, T value) {
        return of(codec, value, () -> {});
    }

    /** The same, with what {@link #release} does. */
    static <T> Payload of(Codec<T> codec, T value, Runnable release) {
        Measured<T> measured = codec.measure(value);
        return new Payload() {
            @Override
            public int size() {
                return measured.size();
            }

            @Override
            public void writeTo(CodedOutputStream out) throws IOException {
                measured.writeTo(out);
            }

            @Override
            public void release() {
                release.run();
            }
        };
    }

    /** Bytes as they are; they must not be changed afterwards. */
    static Payload of(byte[] bytes) {
        return new Payload() {
            @Override
            public int size() {
                return bytes.length;
            }

            @Override
            public void writeTo(CodedOutputStream out) throws IOException {
                out.writeRawBytes(bytes);
            }
        };
    }
}
