package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.bytes.Checksums;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The schema of the values that {@link Codec#records} encodes: the names and types of their components. The schema is a
 * graph, since types may be recursive. It is stored as a version byte, a CRC-32C of the remaining bytes, and this
 * record encoded by a {@link RecordCodec}.
 *
 * @param codecs the root type of each of a member's codecs, named by the codec's purpose, such as "commands". Codecs
 *     that do not encode records are omitted
 */
public record CodecSchema(List<Part> codecs, List<Type> types) {
    public static final CodecSchema EMPTY = new CodecSchema(List.of(), List.of());

    public static final String COMMANDS = "commands";
    public static final String RESULTS = "results";
    public static final String STATE = "state";

    static final String RECORD = "record";
    static final String SEALED = "sealed";
    static final String ENUM = "enum";
    static final String NULLABLE = "Codec.nullable";
    static final String LIST = "Codec.list";

    private static final Codec<CodecSchema> CODEC = new RecordCodec<>(CodecSchema.class);
    private static final byte VERSION = 1;
    private static final int HEAD_BYTES = 1 + Integer.BYTES;

    /**
     * One type in a schema, which is a node of the schema's graph.
     *
     * @param kind the encoding, which is the same for types that can read each other's bytes, such as {@code int} and
     *     {@code long}
     * @param name the type's name, for error messages
     * @param parts the type's components, permitted types, constants or element types
     */
    public record Type(String kind, String name, List<Part> parts) {
        public Type {
            Objects.requireNonNull(kind);
            parts = List.copyOf(parts);
        }
    }

    /**
     * One named part of a type, such as a record component. It refers to its own type, and so forms an edge of the
     * schema's graph.
     *
     * @param type an index into the schema's list of types
     */
    public record Part(String name, int type) {
        public Part {
            Objects.requireNonNull(name);
        }
    }

    public CodecSchema {
        int count = types.size();
        codecs.forEach(part -> Objects.checkIndex(part.type(), count));
        types.forEach(type -> type.parts().forEach(part -> Objects.checkIndex(part.type(), count)));
    }

    /** Returns the schema of one codec, under the given name. */
    public static CodecSchema of(String name, Codec<?> codec) {
        return new CodecSchemaBuilder().add(name, codec).build();
    }

    /** Returns the schema of a member's codecs for commands, results and state. */
    public static CodecSchema of(Codec<?> commands, Codec<?> results, @Nullable Codec<?> state) {
        return of(commands, results, state, Map.of());
    }

    /**
     * Returns the combined schema of a member's command, result and state codecs, and of the codecs in {@code further}.
     * That map's keys name the purpose of each codec. An older Coracle version that reads the schema ignores the names
     * that it does not know.
     */
    public static CodecSchema of(
            Codec<?> commands, Codec<?> results, @Nullable Codec<?> state, Map<String, Codec<?>> further) {
        CodecSchemaBuilder builder = new CodecSchemaBuilder()
                .add(COMMANDS, commands)
                .add(RESULTS, results)
                .add(STATE, state);
        new TreeMap<>(further).forEach(builder::add);
        return builder.build();
    }

    /** Returns the schema of a client's codecs, or of those of a member that a client depends on. */
    public CodecSchema forClients() {
        // Clients add or remove the wrapper of nullable results themselves.
        return new CodecSchema(
                codecs.stream()
                        .filter(part ->
                                part.name().equals(COMMANDS) || part.name().equals(RESULTS))
                        .map(part -> part.name().equals(RESULTS)
                                        && typeOf(part).kind().equals(NULLABLE)
                                ? new Part(RESULTS, typeOf(part).parts().get(0).type())
                                : part)
                        .toList(),
                types);
    }

    public boolean has(String codec) {
        return codecs.stream().anyMatch(part -> part.name().equals(codec));
    }

    /** Returns whether a codec's name is that of a declared codec, rather than that of a class. */
    static boolean isRole(String name) {
        return List.of(COMMANDS, RESULTS, STATE).contains(name) || name.contains(" ");
    }

    Type typeOf(Part part) {
        return types.get(part.type());
    }

    /** Returns the codecs with the wanted names, and only the types that they use. */
    public CodecSchema select(Predicate<String> wanted) {
        List<Part> kept =
                codecs.stream().filter(part -> wanted.test(part.name())).toList();
        return kept.size() == codecs.size() ? this : CodecSchemaMerger.of(EMPTY, new CodecSchema(kept, types));
    }

    /** Returns the codecs whose names have a prefix, and removes that prefix. */
    public CodecSchema below(String prefix) {
        return select(name -> name.startsWith(prefix)).withNames(name -> name.substring(prefix.length()));
    }

    public CodecSchema withNames(UnaryOperator<String> rename) {
        return new CodecSchema(
                codecs.stream()
                        .map(part -> new Part(rename.apply(part.name()), part.type()))
                        .toList(),
                types);
    }

    /** Works like {@link #plus}, but keeps the fields and subtypes that {@code other} lacks, marked as removed. */
    public CodecSchema updatedWith(CodecSchema other) {
        return CodecSchemaMerger.of(this, plus(other));
    }

    /** Returns this schema with its codecs sorted by name, and its types in the order of their first use. */
    CodecSchema canonical() {
        List<Part> sorted =
                codecs.stream().sorted(Comparator.comparing(Part::name)).toList();
        return CodecSchemaMerger.of(EMPTY, new CodecSchema(sorted, types));
    }

    /** Returns this schema with the codecs of {@code other}, which replace those of the same names. */
    public CodecSchema plus(CodecSchema other) {
        if (other.codecs.isEmpty()) {
            return this;
        }
        CodecSchema rest = select(name -> !other.has(name));
        List<Part> allCodecs = new ArrayList<>(rest.codecs);
        List<Type> allTypes = new ArrayList<>(rest.types);
        allCodecs.addAll(shifted(other.codecs, rest.types.size()));
        other.types.forEach(
                type -> allTypes.add(new Type(type.kind(), type.name(), shifted(type.parts(), rest.types.size()))));
        return new CodecSchema(allCodecs, allTypes);
    }

    private static List<Part> shifted(List<Part> parts, int offset) {
        return parts.stream()
                .map(part -> new Part(part.name(), part.type() + offset))
                .toList();
    }

    public byte[] encode() {
        byte[] body = CODEC.encode(this);
        return ByteBuffer.allocate(HEAD_BYTES + body.length)
                .put(VERSION)
                .putInt(Checksums.of(body))
                .put(body)
                .array();
    }

    /**
     * Decodes a schema from its stored form.
     *
     * @throws IllegalArgumentException if the bytes are corrupt or have an unknown version
     */
    public static CodecSchema decode(byte[] bytes) {
        TypeEncodingResolver.require(bytes.length >= HEAD_BYTES, "it has only " + bytes.length + " bytes");
        TypeEncodingResolver.require(bytes[0] == VERSION, "its version " + bytes[0] + " must be " + VERSION);
        byte[] body = Arrays.copyOfRange(bytes, HEAD_BYTES, bytes.length);
        TypeEncodingResolver.require(ByteBuffer.wrap(bytes).getInt(1) == Checksums.of(body), "its checksum is wrong");
        return CODEC.decode(body);
    }
}
