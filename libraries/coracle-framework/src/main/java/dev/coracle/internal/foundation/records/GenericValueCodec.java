package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the format of {@link RecordCodec} using only a schema, without the Java classes.
 *
 * <p>A record is represented as a {@code List} of its fields, and a collection, array or optional as a {@code List} of
 * its elements. A map is a {@code List} of alternating keys and values. An enum constant is its name. A value of a
 * sealed interface is a {@code Map.Entry} of the permitted type's simple name and the value. Other values represent
 * themselves. Trailing fields that are missing from a record's list have their default values.
 */
@SuppressWarnings("NullAway") // Suppresses a false warning: the null checker misses that the value type is nullable.
public final class GenericValueCodec implements Codec<@Nullable Object> {
    /**
     * The maximum nesting depth of values. It is higher than the limit for nested records, because it also counts
     * lists, maps and other containers.
     */
    private static final int MAX_DEPTH = 4 * BinaryValueWriter.MAX_DEPTH;

    private static final Set<String> CONTAINERS = Set.of("array", "List", "Set", "Map", "Optional");
    private static final Set<String> COMPOSITES = Set.of(CodecSchema.RECORD, CodecSchema.SEALED, "Void");

    private final List<CodecSchema.Type> types;
    private final int root;

    /** The encoding of each JDK type and enum, by its index in {@link #types}. Null for the other types. */
    private final @Nullable TypeEncoding[] scalars;

    /** Whether a constant that the schema lacks fails the decoding. */
    private final boolean checksConstants;

    public GenericValueCodec(byte[] shape) {
        this(CodecSchema.decode(shape), false);
    }

    GenericValueCodec(CodecSchema schema, boolean checksConstants) {
        this.checksConstants = checksConstants;
        TypeEncodingResolver.require(schema.codecs().size() == 1, "shape: it must describe exactly one codec");
        types = schema.types();
        root = schema.codecs().get(0).type();
        scalars = types.stream().map(GenericValueCodec::scalarOf).toArray(TypeEncoding[]::new);
    }

    private static @Nullable TypeEncoding scalarOf(CodecSchema.Type type) {
        if (CONTAINERS.contains(type.kind())) {
            TypeEncodingResolver.require(
                    type.parts().size() == (type.kind().equals("Map") ? 2 : 1), "shape: a container is corrupt");
            return null;
        }
        return COMPOSITES.contains(type.kind())
                ? null
                : JdkTypeEncodings.named(type.kind().equals(CodecSchema.ENUM) ? "String" : type.name());
    }

    @Override
    public @Nullable Object decode(byte[] bytes) {
        BinaryValueReader in = new BinaryValueReader(bytes);
        try {
            Object value = read(root, in, 0);
            TypeEncodingResolver.require(in.atEnd(), "more bytes follow its end");
            return value;
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    types.get(root).name() + " of " + bytes.length + " bytes: " + e.getMessage(), e);
        }
    }

    private @Nullable Object read(int index, BinaryValueReader in, int depth) {
        TypeEncodingResolver.require(depth <= MAX_DEPTH, "its values are nested too deeply");
        CodecSchema.Type type = types.get(index);
        if (scalars[index] != null) {
            Object value = scalars[index].read(in);
            if (checksConstants && type.kind().equals(CodecSchema.ENUM) && value instanceof String constant) {
                var unused = permitted(type, constant);
            }
            return value;
        }
        List<CodecSchema.Part> parts = type.parts();
        int size = in.size();
        if (size < 0) {
            return null;
        }
        if (type.kind().equals(CodecSchema.SEALED)) {
            String name = in.text(size);
            return Map.entry(name, read(permitted(type, name), in, depth + 1));
        }
        List<@Nullable Object> values = new ArrayList<>();
        if (CONTAINERS.contains(type.kind())) {
            for (long i = 0; i < (long) size * parts.size(); i++) {
                values.add(read(parts.get((int) (i % parts.size())).type(), in, depth + 1));
            }
            return values;
        }
        if (size > parts.size()) {
            throw new IllegalArgumentException(type.name() + " has more fields than its schema");
        }
        for (int i = 0; i < parts.size(); i++) {
            int field = parts.get(i).type();
            values.add(i < size ? read(field, in, depth + 1) : defaultOf(field));
        }
        return values;
    }

    @Override
    public byte[] encode(@Nullable Object value) {
        BinaryValueWriter out = new BinaryValueWriter();
        write(root, value, out);
        return out.toByteArray();
    }

    private void write(int index, @Nullable Object value, BinaryValueWriter out) {
        CodecSchema.Type type = types.get(index);
        if (scalars[index] != null) {
            scalars[index].write(value, out);
        } else if (value == null) {
            out.size(-1);
        } else if (value instanceof Map.Entry<?, ?> subtype) {
            out.text((String) subtype.getKey());
            write(permitted(type, (String) subtype.getKey()), subtype.getValue(), out);
        } else if (CONTAINERS.contains(type.kind())) {
            writeElements(type, (List<?>) value, out);
        } else {
            List<?> values = (List<?>) value;
            int count = values.size();
            while (count > 0
                    && Objects.equals(defaultOf(type.parts().get(count - 1).type()), values.get(count - 1))) {
                count--;
            }
            out.size(count);
            for (int i = 0; i < count; i++) {
                write(type.parts().get(i).type(), values.get(i), out);
            }
        }
    }

    private void writeElements(CodecSchema.Type type, List<?> values, BinaryValueWriter out) {
        int width = type.parts().size();
        int[] ends = new int[values.size() / width];
        out.size(ends.length);
        int start = out.position();
        for (int i = 0; i < values.size(); i++) {
            write(type.parts().get(i % width).type(), values.get(i), out);
            ends[i / width] = out.position();
        }
        if (ends.length > 1 && (type.kind().equals("Set") || type.kind().equals("Map"))) {
            out.sort(start, ends);
        }
    }

    private @Nullable Object defaultOf(int index) {
        String kind = types.get(index).kind();
        return scalars[index] != null
                ? scalars[index].defaultValue()
                : CONTAINERS.contains(kind) && !kind.equals("array") ? List.of() : null;
    }

    private static int permitted(CodecSchema.Type type, String name) {
        for (CodecSchema.Part part : type.parts()) {
            if (part.name().equals(name)) {
                return part.type();
            }
        }
        throw new IllegalArgumentException(type.name() + " does not permit " + name);
    }
}
