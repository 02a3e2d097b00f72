package dev.coracle.codec.internal;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;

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
    private final Lengths lengths;
    private final int size;

    Measured(ProtobufCodec<T> codec, T value, Lengths lengths, int size) {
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

    /**
     * The encoded sizes of the protobuf messages that are nested in a value, in the order in which they are written.
     */
    static final class Lengths {
        private static final int FEW = 8;

        private int[] values = {};
        private int count;

        /** Reserves a slot for the length of the next nested message, and returns its index. */
        int begin() {
            if (count == values.length) {
                values = Arrays.copyOf(values, Math.max(FEW, 2 * count));
            }
            return count++;
        }

        void end(int place, int length) {
            values[place] = length;
        }

        int get(int place) {
            return values[place];
        }
    }
}
