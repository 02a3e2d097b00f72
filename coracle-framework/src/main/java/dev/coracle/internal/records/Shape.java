package dev.coracle.internal.records;

import dev.coracle.Codec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The names and types that give the bytes of {@link Codec#records} their meaning. It is a graph, since types may be
 * recursive. The stored form is a version byte, a CRC-32C of the rest, and this record in a {@link RecordCodec}.
 *
 * @param codecs the types of a member's codecs, named by their role; codecs without records are left out
 */
public record Shape(List<Part> codecs, List<Type> types) {
    static final String RECORD = "record";
    static final String SEALED = "sealed";
    static final String ENUM = "enum";
    static final String NULLABLE = "Codec.nullable";
    static final String LIST = "Codec.list";

    private static final byte VERSION = 1;
    private static final int HEAD_BYTES = 1 + Integer.BYTES;

    /**
     * A node of the graph.
     *
     * @param kind the same for types that read each other's bytes, such as {@code int} and {@code long}
     * @param name for error messages
     * @param parts components, permitted types, constants or element types
     */
    public record Type(String kind, String name, List<Part> parts) {
        public Type {
            Objects.requireNonNull(kind);
            parts = List.copyOf(parts);
        }
    }

    /**
     * An edge of the graph.
     *
     * @param type an index into the shape's types
     */
    public record Part(String name, int type) {
        public Part {
            Objects.requireNonNull(name);
        }
    }

    public Shape {
        int count = types.size();
        codecs.forEach(part -> Objects.checkIndex(part.type(), count));
        types.forEach(type -> type.parts().forEach(part -> Objects.checkIndex(part.type(), count)));
    }

    /** The shape of a member's codecs. */
    public static Shape of(Codec<?> commands, Codec<?> results, @Nullable Codec<?> state) {
        return of(commands, results, state, Map.of());
    }

    /** The same with further codecs by their roles. Versions that do not know a role ignore it. */
    public static Shape of(
            Codec<?> commands, Codec<?> results, @Nullable Codec<?> state, Map<String, Codec<?>> further) {
        ShapeBuilder builder = new ShapeBuilder()
                .add("commands", commands)
                .add("results", results)
                .add("state", state);
        new TreeMap<>(further).forEach(builder::add);
        return builder.build();
    }

    /** Identifies this shape; the same on all members that run the same types. */
    public String id() {
        return "shape-" + HexFormat.of().formatHex(encode(), 1, HEAD_BYTES);
    }

    public byte[] encode() {
        byte[] body = new RecordCodec<>(Shape.class).encode(this);
        return ByteBuffer.allocate(HEAD_BYTES + body.length)
                .put(VERSION)
                .putInt(checksum(body))
                .put(body)
                .array();
    }

    /**
     * Reads the stored form.
     *
     * @throws IllegalArgumentException if it is damaged or has another version
     */
    public static Shape decode(byte[] bytes) {
        ValueTypes.require(bytes.length >= HEAD_BYTES, "it has only " + bytes.length + " bytes");
        ValueTypes.require(bytes[0] == VERSION, "its version " + bytes[0] + " must be " + VERSION);
        byte[] body = Arrays.copyOfRange(bytes, HEAD_BYTES, bytes.length);
        ValueTypes.require(ByteBuffer.wrap(bytes).getInt(1) == checksum(body), "its checksum is wrong");
        return new RecordCodec<>(Shape.class).decode(body);
    }

    private static int checksum(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }
}
