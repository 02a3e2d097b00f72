package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.internal.Measured;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufOutput;
import java.io.IOException;
import java.io.UncheckedIOException;

/** An outgoing message that is serialised on demand, directly into the connection's buffers. */
public interface LazilySerializedPayload {
    LazilySerializedPayload EMPTY = of(new byte[0]);

    /** Returns the exact size of the serialized payload, in bytes. */
    int size();

    /** Writes exactly {@link #size} bytes. */
    void writeTo(ProtobufOutput out) throws IOException;

    /** Returns this payload's bytes. The caller must not modify the array. */
    default byte[] toByteArray() {
        byte[] bytes = new byte[size()];
        try {
            writeTo(ProtobufOutput.of(bytes, bytes.length));
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException("a payload differs from its declared size", e);
        }
    }

    /**
     * Called when the payload is no longer needed, because its bytes have been written to the socket or discarded. Only
     * connections that use Coracle's own framed protocol call this method.
     */
    default void release() {}

    /** Returns a payload that encodes {@code value} with {@code codec}. */
    static <T> LazilySerializedPayload of(ProtobufCodec<T> codec, T value) {
        return of(codec, value, () -> {});
    }

    /**
     * Returns a payload that encodes {@code value} with {@code codec}, and runs the given action when {@link #release}
     * is called.
     */
    static <T> LazilySerializedPayload of(ProtobufCodec<T> codec, T value, Runnable release) {
        Measured<T> measured = codec.measure(value);
        return new LazilySerializedPayload() {
            @Override
            public int size() {
                return measured.size();
            }

            @Override
            public void writeTo(ProtobufOutput out) throws IOException {
                measured.writeTo(out);
            }

            @Override
            public void release() {
                release.run();
            }
        };
    }

    /** Wraps an array, which must not be modified afterwards. */
    static LazilySerializedPayload of(byte[] bytes) {
        return new LazilySerializedPayload() {
            @Override
            public int size() {
                return bytes.length;
            }

            @Override
            public void writeTo(ProtobufOutput out) throws IOException {
                out.write(bytes);
            }

            @Override
            public byte[] toByteArray() {
                return bytes;
            }
        };
    }
}
