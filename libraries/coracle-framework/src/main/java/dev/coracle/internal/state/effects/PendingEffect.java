package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * One pending event, message, timer or idempotency key. Immutable, so a snapshot only needs to hold a reference.
 *
 * @param timeMillis the creation time of an event or a message, the due time of a timer, or the expiry time of a key
 * @param name the name of a timer or a key, as produced by {@link #nameOf}; otherwise empty
 * @param payload the encoded content, which must not be modified
 */
// An array component is harmless in this record, because equals() is never called.
@SuppressWarnings("ArrayRecordComponent")
public record PendingEffect(EffectId id, long timeMillis, String name, byte[] payload) {
    /**
     * The estimated heap overhead of an item: this object, its ID, the payload's array header, and its slot in a list.
     */
    private static final int OVERHEAD_BYTES = 96;

    /**
     * The additional heap overhead of a timer or idempotency key. It covers the name string and the collection nodes in
     * a {@link DueTimeOrderedSet}.
     */
    private static final int NAMED_OVERHEAD_BYTES = 160;

    /**
     * Converts the bytes of a timer's name or an idempotency key to a string with one character per byte. This
     * preserves even bytes that are not valid Unicode.
     */
    public static String nameOf(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    static byte[] bytesOf(String name) {
        return name.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns this item's estimated heap usage. */
    public long bytes() {
        return OVERHEAD_BYTES + (long) payload.length + (name.isEmpty() ? 0 : NAMED_OVERHEAD_BYTES + name.length());
    }

    void write(DataOutputStream out) throws IOException {
        writeId(id, out);
        out.writeLong(timeMillis);
        out.writeInt(name.length());
        out.writeBytes(name);
        out.writeInt(payload.length);
        out.write(payload);
    }

    static PendingEffect read(DataInputStream in) throws IOException {
        return new PendingEffect(readId(in), in.readLong(), nameOf(readBytes(in)), readBytes(in));
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        // A corrupt length cannot exhaust the heap, because readNBytes allocates only for bytes that exist.
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw new EOFException("an effect of " + length + " bytes ends after " + bytes.length);
        }
        return bytes;
    }

    static void writeId(EffectId id, DataOutputStream out) throws IOException {
        out.writeLong(id.term());
        out.writeLong(id.index());
        out.writeInt(id.position());
    }

    static EffectId readId(DataInputStream in) throws IOException {
        return new EffectId(in.readLong(), in.readLong(), in.readInt());
    }

    public static ByteWriter writeId(EffectId id, ByteWriter out) {
        return out.int64(id.term()).int64(id.index()).int32(id.position());
    }

    public static EffectId readId(ByteReader in) throws MalformedException {
        return new EffectId(in.int64("term"), in.int64("index"), in.int32("position"));
    }
}
