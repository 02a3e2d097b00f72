package dev.coracle.internal.effects.state;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * One pending event, message, timer or key. Immutable, so a snapshot pins it by its reference.
 *
 * @param timeMillis when an event or a message was made, when a timer is due, or when a key expires
 * @param name that of a timer or a key, as {@link #nameOf} makes it; otherwise empty
 * @param payload must not be changed
 */
@SuppressWarnings("ArrayRecordComponent") // Items are never compared.
public record Item(EffectId id, long timeMillis, String name, byte[] payload) {
    /** This object, its id, the header of its payload, and its place in a list. */
    private static final int OVERHEAD_BYTES = 96;

    /** A name's objects, and the nodes of a {@link Schedule}. */
    private static final int NAMED_OVERHEAD_BYTES = 160;

    /** One character for each byte, so that a name survives a snapshot even if it is no valid Unicode. */
    public static String nameOf(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    static byte[] bytesOf(String name) {
        return name.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** An estimate of the heap that it takes. */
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

    static Item read(DataInputStream in) throws IOException {
        return new Item(readId(in), in.readLong(), nameOf(readBytes(in)), readBytes(in));
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        // readNBytes allocates only for bytes that exist.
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
