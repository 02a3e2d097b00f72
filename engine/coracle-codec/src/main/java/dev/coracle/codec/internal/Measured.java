package dev.coracle.codec.internal;

import java.io.IOException;
import java.io.OutputStream;

/**
 * A value together with its precomputed encoded size. It can be written any number of times, from any thread, without
 * being measured again.
 *
 * @param <T> the type of the value
 */
public final class Measured<T> {
    private static final int BUFFER_BYTES = 4096;

    private final ProtobufCodec<T> codec;
    private final T value;
    private final int[] lengths;
    private final int size;

    Measured(ProtobufCodec<T> codec, T value, int[] lengths, int size) {
        this.codec = codec;
        this.value = value;
        this.lengths = lengths;
        this.size = size;
    }

    /** Returns the exact encoded size of the value in bytes. */
    public int size() {
        return size;
    }

    /** Appends the value to an output, without a length prefix. */
    public void writeTo(ProtobufOutput out) throws IOException {
        codec.write(value, out, lengths);
    }

    /** Writes the value to a stream, without a length prefix. */
    public void writeTo(OutputStream stream) throws IOException {
        ProtobufOutput out = ProtobufOutput.of(stream, Math.min(size, BUFFER_BYTES));
        writeTo(out);
        out.flush();
    }
}
