package dev.coracle.codec.internal;

import dev.coracle.raft.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the fields of one protobuf message, or only measures their size. A {@link ProtobufCodec} uses the same code for both,
 * so that size and output always agree. Fields must be written in ascending order of field number, as generated code
 * does.
 */
public final class ProtobufWriter {
    private static final int[] NO_LENGTHS = {};
    private static final int FEW_MESSAGES = 6;

    /** The rule of the innermost message. */
    private Presence presence;

    private @Nullable ProtobufOutput out;
    private long size;

    /** The encoded sizes of the nested messages, in the order in which they begin. */
    private int[] lengths = NO_LENGTHS;

    /** The number of nested messages so far, which is the position of the next one's size in {@code lengths}. */
    private int next;

    /** Creates a writer that only measures, until {@link #beginWriting} is called. */
    ProtobufWriter(Presence presence) {
        this.presence = presence;
    }

    /** Returns the number of bytes measured so far. */
    int size() {
        return Math.toIntExact(size);
    }

    int[] lengths() {
        return lengths;
    }

    /** Prepares to write a message from its beginning, given the {@link #lengths} that were measured for it. */
    ProtobufWriter beginWriting(ProtobufOutput target, int[] measured) {
        out = target;
        lengths = measured;
        next = 0;
        return this;
    }

    /** Writes an unsigned 64-bit integer field. */
    public void uint64(int number, long value) throws IOException {
        if (value == 0 && presence == Presence.IMPLICIT) {
            return;
        }
        if (out == null) {
            size += ProtobufOutput.tagSize(number) + ProtobufOutput.varintSize(value);
        } else {
            out.tag(number, WireType.VARINT);
            out.varint(value);
        }
    }

    /** Writes a signed 64-bit integer field (protobuf's int64), which takes ten bytes for a negative value. */
    public void int64(int number, long value) throws IOException {
        uint64(number, value);
    }

    /** Writes a boolean field. */
    public void bool(int number, boolean value) throws IOException {
        uint64(number, value ? 1 : 0);
    }

    /** Writes a bytes field, unless the value is {@code null}. */
    public void bytes(int number, byte @Nullable [] value) throws IOException {
        if (value != null) {
            bytes(number, value, 0, value.length);
        }
    }

    /** Writes a bytes field from a range of an array. */
    public void bytes(int number, byte[] value, int offset, int length) throws IOException {
        if (length > 0 || presence == Presence.EXPLICIT) {
            element(number, value, offset, length);
        }
    }

    /** Writes a bytes field, unless the value is empty. */
    public void bytes(int number, Bytes value) throws IOException {
        if (!value.isEmpty()) {
            bytes(number, value.array());
        }
    }

    /** Writes a bytes field from a value that has {@code length} bytes, without an intermediate copy. */
    public <T> void bytes(int number, T value, int length, ProtobufOutput.Copier<T> copier) throws IOException {
        if (length == 0 && presence == Presence.IMPLICIT) {
            return;
        }
        head(number, length);
        if (out == null) {
            size += length;
        } else {
            out.write(value, length, copier);
        }
    }

    /** Writes a string field as UTF-8. */
    public void string(int number, String value) throws IOException {
        if (!value.isEmpty() || presence == Presence.EXPLICIT) {
            element(number, value);
        }
    }

    /** Writes a repeated string field, including any empty strings. */
    public void strings(int number, List<String> values) throws IOException {
        for (String value : values) {
            element(number, value);
        }
    }

    /**
     * Writes a repeated unsigned integer field. The values are packed with {@link Presence#IMPLICIT}, and unpacked with
     * {@link Presence#EXPLICIT}.
     */
    public void uint64s(int number, List<Long> values) throws IOException {
        if (presence == Presence.EXPLICIT) {
            for (long value : values) {
                uint64(number, value);
            }
        } else if (!values.isEmpty()) {
            int length = 0;
            for (long value : values) {
                length = Math.addExact(length, ProtobufOutput.varintSize(value));
            }
            head(number, length);
            for (long value : values) {
                if (out == null) {
                    size += ProtobufOutput.varintSize(value);
                } else {
                    out.varint(value);
                }
            }
        }
    }

    /** Writes a nested message field, even if the message is empty. */
    public <T> void message(int number, ProtobufCodec<T> codec, T value) throws IOException {
        int known = codec.knownSize(value);
        if (known >= 0) {
            head(number, known);
            if (out == null) {
                size += known;
            } else {
                codec.writeWithin(value, this);
            }
        } else if (out == null) {
            int place = next++;
            if (place == lengths.length) {
                lengths = Arrays.copyOf(lengths, Math.max(FEW_MESSAGES, 2 * place));
            }
            long before = size;
            codec.writeWithin(value, this);
            int length = Math.toIntExact(size - before);
            lengths[place] = length;
            head(number, length);
        } else {
            head(number, lengths[next++]);
            codec.writeWithin(value, this);
        }
    }

    /** Switches to another rule for writing fields with default values, and returns the previous rule. */
    Presence follow(Presence rule) {
        Presence previous = presence;
        presence = rule;
        return previous;
    }

    private void element(int number, String value) throws IOException {
        byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
        element(number, utf8, 0, utf8.length);
    }

    private void element(int number, byte[] value, int offset, int length) throws IOException {
        head(number, length);
        if (out == null) {
            size += length;
        } else {
            out.write(value, offset, length);
        }
    }

    private void head(int number, int length) throws IOException {
        if (out == null) {
            size += ProtobufOutput.headSize(number, length);
        } else {
            out.head(number, length);
        }
    }
}
