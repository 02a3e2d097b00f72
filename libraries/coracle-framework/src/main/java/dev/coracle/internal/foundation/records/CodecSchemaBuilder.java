package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Derives a schema ({@link CodecSchema}) from codecs. The strings for the kinds of types are persisted, so they must not
 * change.
 */
final class CodecSchemaBuilder {
    private static final int NO_RECORDS = -1;

    private final List<CodecSchema.Part> codecs = new ArrayList<>();
    private final List<CodecSchema.Type> types = new ArrayList<>();
    private final Map<ResolvedJavaType, Integer> indexes = new HashMap<>();

    CodecSchemaBuilder add(String role, @Nullable Codec<?> codec) {
        int type = describe(codec);
        if (type != NO_RECORDS) {
            codecs.add(new CodecSchema.Part(role, type));
        }
        return this;
    }

    CodecSchemaBuilder addClass(String role, Class<?> type) {
        codecs.add(new CodecSchema.Part(role, indexOf(ResolvedJavaType.of(type))));
        return this;
    }

    CodecSchema build() {
        return new CodecSchema(codecs, types);
    }

    private int describe(@Nullable Codec<?> codec) {
        if (codec instanceof RecordCodec<?> records) {
            return indexOf(ResolvedJavaType.of(records.type()));
        }
        if (codec instanceof GenericTypeValueCodec any) {
            return indexOf(any.type);
        }
        if (codec instanceof NullableCodec<?> nullable) {
            return wrap(CodecSchema.NULLABLE, describe(nullable.values()));
        }
        if (codec instanceof ListCodec<?> list) {
            return wrap(CodecSchema.LIST, describe(list.element()));
        }
        return NO_RECORDS;
    }

    private int wrap(String kind, int inner) {
        if (inner == NO_RECORDS) {
            return NO_RECORDS;
        }
        types.add(new CodecSchema.Type(kind, kind, List.of(new CodecSchema.Part("", inner))));
        return types.size() - 1;
    }

    private int indexOf(ResolvedJavaType type) {
        int index = types.size();
        Integer known = indexes.putIfAbsent(type, index);
        if (known != null) {
            return known;
        }
        // Add a placeholder for the type before adding its components, because the components of a recursive type refer
        // back to the type's index.
        CodecSchema.Type bare =
                new CodecSchema.Type(kind(type.raw()), type.raw().getSimpleName(), List.of());
        types.add(bare);
        types.set(index, new CodecSchema.Type(bare.kind(), bare.name(), parts(type, index)));
        return index;
    }

    private List<CodecSchema.Part> parts(ResolvedJavaType type, int index) {
        Class<?> raw = type.raw();
        List<CodecSchema.Part> parts = new ArrayList<>();
        if (raw.isRecord()) {
            for (RecordComponent component : raw.getRecordComponents()) {
                parts.add(new CodecSchema.Part(component.getName(), indexOf(type.resolve(component.getGenericType()))));
            }
        } else if (raw.isEnum()) {
            Arrays.stream(raw.getEnumConstants())
                    .forEach(constant -> parts.add(new CodecSchema.Part(((Enum<?>) constant).name(), index)));
        } else if (ResolvedJavaType.isComposite(raw)) {
            // Sort the permitted types, because reflection does not specify their order.
            type.permitted().stream()
                    .distinct()
                    .sorted(Comparator.comparing(each -> each.raw().getSimpleName()))
                    .forEachOrdered(
                            each -> parts.add(new CodecSchema.Part(each.raw().getSimpleName(), indexOf(each))));
        } else {
            type.arguments().forEach(element -> parts.add(new CodecSchema.Part("", indexOf(element))));
        }
        return parts;
    }

    private static String kind(Class<?> type) {
        if (ResolvedJavaType.isComposite(type)) {
            return type.isRecord() ? CodecSchema.RECORD : CodecSchema.SEALED;
        }
        if (type.isEnum()) {
            return CodecSchema.ENUM;
        }
        if (type.isArray() && type != byte[].class) {
            return "array";
        }
        return switch (type.getSimpleName()) {
            case "byte", "short", "int" -> "long";
            case "Byte", "Short", "Integer" -> "Long";
            case "float" -> "double";
            case "Float" -> "Double";
            case "SortedSet", "NavigableSet", "TreeSet" -> "Set";
            case "SortedMap", "NavigableMap", "TreeMap" -> "Map";
            default -> type.getSimpleName();
        };
    }
}
