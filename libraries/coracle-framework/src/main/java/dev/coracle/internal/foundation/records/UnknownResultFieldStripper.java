package dev.coracle.internal.foundation.records;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites an encoded result without the record components that the reader's version does not know. Both the bytes and
 * the writer's schema are untrusted.
 */
final class UnknownResultFieldStripper {
    /**
     * The maximum nesting depth of values. This is higher than the limit on nested records, because it also counts the
     * lists, sets and maps between the records.
     */
    private static final int MAX_DEPTH = 4 * BinaryValueWriter.MAX_DEPTH;

    private final CodecSchema written;
    private final CodecSchema known;
    private final Map<String, TypeEncoding> plainTypes = new HashMap<>();
    private int depth;

    private UnknownResultFieldStripper(CodecSchema written, CodecSchema known) {
        this.written = written;
        this.known = known;
    }

    /**
     * Rewrites an encoded result so that it contains only the record components of the reader's schema. The bytes are
     * returned unchanged if either schema has no records.
     *
     * @param written the schema with which the bytes were written
     * @param known the reader's schema
     */
    static byte[] trim(byte[] bytes, CodecSchema written, CodecSchema known) {
        return written.codecs().isEmpty() || known.codecs().isEmpty()
                ? bytes
                : new UnknownResultFieldStripper(written, known)
                        .trim(bytes, written.codecs().get(0), known.codecs().get(0));
    }

    private byte[] trim(byte[] bytes, CodecSchema.Part from, CodecSchema.@Nullable Part to) {
        BinaryValueReader in = new BinaryValueReader(bytes);
        BinaryValueWriter out = new BinaryValueWriter();
        copy(from, to, in, out);
        TypeEncodingResolver.require(in.atEnd(), "more bytes follow its end");
        return out.toByteArray();
    }

    /**
     * Copies one value from {@code in} to {@code out}, dropping unknown components.
     *
     * @param to the reader's type for the value, or null if the reader does not know the value
     */
    private void copy(
            CodecSchema.Part from, CodecSchema.@Nullable Part to, BinaryValueReader in, BinaryValueWriter out) {
        TypeEncodingResolver.require(++depth <= MAX_DEPTH, "its values are nested too deeply");
        CodecSchema.Type type = written.types().get(from.type());
        List<CodecSchema.Part> parts = type.parts();
        List<CodecSchema.Part> knownParts =
                to == null ? List.of() : known.types().get(to.type()).parts();
        switch (type.kind()) {
            case CodecSchema.NULLABLE -> {
                if (!in.atEnd()) {
                    out.int8(in.int8());
                    copy(required(parts, 0), optional(knownParts, 0), in, out);
                }
            }
            case CodecSchema.LIST -> {
                while (!in.atEnd()) {
                    out.bytes(trim(in.bytes(), required(parts, 0), optional(knownParts, 0)));
                }
            }
            case CodecSchema.RECORD -> {
                int size = in.size();
                out.size(Math.min(size, knownParts.size()));
                for (int i = 0; i < size; i++) {
                    copy(
                            required(parts, i),
                            optional(knownParts, i),
                            in,
                            i < knownParts.size() ? out : new BinaryValueWriter());
                }
            }
            case CodecSchema.SEALED -> {
                if (copyPlain("String", in, out) instanceof String name) {
                    copy(
                            required(parts, indexOf(name, parts)),
                            optional(knownParts, indexOf(name, knownParts)),
                            in,
                            out);
                }
            }
            case CodecSchema.ENUM -> copyPlain("String", in, out);
            case "array", "List", "Set", "Map", "Optional" -> {
                int size = in.size();
                out.size(size);
                for (int element = 0; element < size; element++) {
                    for (int i = 0; i < parts.size(); i++) {
                        copy(parts.get(i), optional(knownParts, i), in, out);
                    }
                }
            }
            default -> copyPlain(type.kind(), in, out);
        }
        depth--;
    }

    private @Nullable Object copyPlain(String kind, BinaryValueReader in, BinaryValueWriter out) {
        TypeEncoding type = plainTypes.computeIfAbsent(kind, JdkTypeEncodings::named);
        Object value = type.read(in);
        type.write(value, out);
        return value;
    }

    private static int indexOf(String name, List<CodecSchema.Part> parts) {
        return parts.stream().map(CodecSchema.Part::name).toList().indexOf(name);
    }

    private static CodecSchema.@Nullable Part optional(List<CodecSchema.Part> parts, int index) {
        return index >= 0 && index < parts.size() ? parts.get(index) : null;
    }

    private static CodecSchema.Part required(List<CodecSchema.Part> parts, int index) {
        CodecSchema.Part part = optional(parts, index);
        if (part == null) {
            throw new LenientResultDecoder.UnknownComponentsException(
                    "the result is from a newer version than the current leader's");
        }
        return part;
    }
}
