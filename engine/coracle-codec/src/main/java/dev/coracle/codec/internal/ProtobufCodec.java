package dev.coracle.codec.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * Encodes and decodes one type as a protobuf message. Codecs are stateless, and a decoded value shares no memory with
 * its input.
 *
 * <p>When decoding, absent fields are zero, unknown fields are skipped, and the last occurrence of a duplicated field
 * wins.
 *
 * @param <T> the immutable type of the values
 */
public abstract class ProtobufCodec<T> {
    private final Presence presence;

    /** Creates a codec with the given rule for writing fields that have default values. */
    protected ProtobufCodec(Presence presence) {
        this.presence = presence;
    }

    /**
     * Writes a value's fields in ascending order of field number. This is called twice: once to measure the size, and
     * once to write.
     */
    protected abstract void write(T value, ProtobufWriter out) throws IOException;

    /** Reads a value's fields until {@link ProtobufReader#next()} returns 0, and returns the value. */
    protected abstract T read(ProtobufReader in) throws CodecException;

    /**
     * Returns the encoded size of a value in bytes.
     *
     * @throws IllegalArgumentException if the value cannot be represented in this format
     * @throws ArithmeticException if the size exceeds the maximum length of an array
     */
    public final int sizeOf(T value) {
        return count(value).size();
    }

    /**
     * Computes the encoded size of a value, and returns an object that can write the value without measuring it again.
     *
     * @throws IllegalArgumentException if the value cannot be represented in this format
     * @throws ArithmeticException if the size exceeds the maximum length of an array
     */
    public final Measured<T> measure(T value) {
        ProtobufWriter counter = count(value);
        return new Measured<>(this, value, counter.lengths(), counter.size());
    }

    private ProtobufWriter count(T value) {
        ProtobufWriter counter = new ProtobufWriter(presence);
        try {
            write(value, counter);
        } catch (IOException e) {
            throw Check.unreachable("counting writes nothing: " + e.getMessage());
        }
        return counter;
    }

    /** Writes a value, given the measured lengths of its nested messages. */
    final void write(T value, ProtobufOutput out, int[] lengths) throws IOException {
        write(value, new ProtobufWriter(presence).beginWriting(out, lengths));
    }

    /**
     * Returns a value's encoded size if it can be computed directly, as a shortcut. Returns -1 if the value must be
     * measured field by field, which is always the case if it has nested messages.
     */
    public int knownSize(T value) {
        return -1;
    }

    /**
     * Writes a value as a nested message, or only computes its size if {@code outer} is measuring. This codec's
     * {@link Presence} setting decides whether fields with default values are written. The outer message's setting does
     * not apply.
     */
    final void writeWithin(T value, ProtobufWriter outer) throws IOException {
        Presence outerRule = outer.follow(presence);
        write(value, outer);
        outer.follow(outerRule);
    }

    /**
     * Encodes a value to a new byte array.
     *
     * @throws IllegalArgumentException if the value cannot be represented in this format
     */
    public final byte[] encode(T value) {
        ProtobufWriter writer = count(value);
        byte[] bytes = new byte[writer.size()];
        try {
            write(value, writer.beginWriting(ProtobufOutput.of(bytes, bytes.length), writer.lengths()));
        } catch (IOException e) {
            throw Check.unreachable("the size was counted and there was room: " + e.getMessage());
        }
        return bytes;
    }

    /**
     * Decodes a value from a whole byte array.
     *
     * @throws CodecException if the bytes are not a valid encoding
     */
    public final T decode(byte[] bytes) throws CodecException {
        return read(ProtobufReader.of(bytes, 0, bytes.length));
    }

    /**
     * Decodes a value from a range of a byte array.
     *
     * @throws CodecException if the bytes are not a valid encoding
     */
    public final T decode(byte[] bytes, int offset, int length) throws CodecException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        return read(ProtobufReader.of(bytes, offset, length));
    }

    /**
     * Decodes a value from a buffer's remaining bytes, without changing its position.
     *
     * @throws CodecException if the bytes are not a valid encoding
     */
    public final T decode(ByteBuffer source) throws CodecException {
        return read(ProtobufReader.of(source));
    }
}
