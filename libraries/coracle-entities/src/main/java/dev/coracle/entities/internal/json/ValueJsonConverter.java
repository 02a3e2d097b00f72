package dev.coracle.entities.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.format.EntityStringValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts values to and from JSON. The values use the generic, class-independent form that {@code GenericValueCodec}
 * describes.
 *
 * @param requiresPrimitives whether a missing field of a primitive type is an error. If false, the field gets its
 *     default value
 * @param warnings is told of each field that becomes null although the file's author may expect an empty value
 */
record ValueJsonConverter(boolean requiresPrimitives, Consumer<String> warnings) {
    static void write(SchemaTypeNode type, @Nullable Object value, JsonGenerator out) throws IOException {
        if (value == null) {
            out.writeNull();
        } else if (value instanceof Map.Entry<?, ?> permitted) {
            out.writeStartObject();
            out.writeFieldName((String) permitted.getKey());
            write(permitted(type, permitted.getKey()), permitted.getValue(), out);
            out.writeEndObject();
        } else if (value instanceof List<?> parts) {
            writeParts(type, parts, out);
        } else if (value instanceof Boolean truth) {
            out.writeBoolean(truth);
        } else if (value instanceof Number number
                && (!(value instanceof Double || value instanceof Float) || Double.isFinite(number.doubleValue()))) {
            out.writeNumber(value.toString());
        } else {
            out.writeString(ScalarTextConverter.print(value));
        }
    }

    private static void writeParts(SchemaTypeNode type, List<?> parts, JsonGenerator out) throws IOException {
        boolean isMap = type.kind.equals("Map");
        if (isUnwrapped(type)) {
            write(typeAt(type, 0), parts.isEmpty() ? null : parts.get(0), out);
        } else if (type.kind.equals(SchemaTypeNode.RECORD) || (isMap && hasTextKeys(type, parts))) {
            out.writeStartObject();
            for (int i = 0; i < parts.size(); i++) {
                out.writeFieldName(
                        isMap
                                ? ScalarTextConverter.print(parts.get(i++))
                                : type.fields.get(i).name());
                write(typeAt(type, i), parts.get(i), out);
            }
            out.writeEndObject();
        } else {
            out.writeStartArray();
            for (int i = 0; i < parts.size(); i++) {
                if (isMap) {
                    out.writeStartArray();
                    write(typeAt(type, i), parts.get(i++), out);
                }
                write(typeAt(type, i), parts.get(i), out);
                if (isMap) {
                    out.writeEndArray();
                }
            }
            out.writeEndArray();
        }
    }

    /**
     * Returns true if the type is an optional whose JSON is just its content, or null. This excludes an optional that
     * contains another optional, whose JSON is an array.
     */
    private static boolean isUnwrapped(SchemaTypeNode type) {
        return type.kind.equals(SchemaTypeNode.OPTIONAL)
                && !typeAt(type, 0).kind.equals(SchemaTypeNode.OPTIONAL);
    }

    private static boolean hasTextKeys(SchemaTypeNode map, List<?> parts) {
        SchemaTypeNode keys = typeAt(map, 0);
        return (keys.isScalar() || keys.kind.equals(SchemaTypeNode.ENUM))
                && !keys.kind.equals("byte[]")
                && IntStream.range(0, parts.size() / 2).allMatch(entry -> parts.get(2 * entry) != null);
    }

    private static SchemaTypeNode typeAt(SchemaTypeNode type, int index) {
        return type.fields.get(index % type.fields.size()).type();
    }

    /**
     * Converts JSON that {@link JsonObjectReader} has parsed to a value of the given type.
     *
     * @param step the value's field name or index within its parent, such as {@code .cents} or {@code [3]}
     * @throws IllegalArgumentException if the JSON does not fit the type. The message begins with the path to the
     *     invalid value
     */
    @Nullable
    Object read(String step, SchemaTypeNode type, @Nullable Object json) {
        try {
            return read(type, json);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(step + e.getMessage());
        }
    }

    private @Nullable Object readField(SchemaTypeNode.Field field, @Nullable Object json) {
        try {
            return read(field.type(), json);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("." + field.name() + e.getMessage());
        }
    }

    private @Nullable Object read(SchemaTypeNode type, @Nullable Object json) {
        if (json == null && !type.isPrimitive()) {
            return type.kind.equals(SchemaTypeNode.OPTIONAL) ? List.of() : null;
        } else if (isUnwrapped(type)) {
            return Collections.singletonList(read(typeAt(type, 0), json));
        } else if (type.isContainer()) {
            return readElements(type, json);
        } else if (type.kind.equals(SchemaTypeNode.RECORD)) {
            return readRecord(type, json);
        } else if (type.kind.equals(SchemaTypeNode.ENUM)) {
            permitted(type, json);
            return json;
        } else if (type.kind.equals(SchemaTypeNode.SEALED)) {
            if (!(json instanceof Map<?, ?> object) || object.size() != 1) {
                throw invalid(json, "an object whose only field is one of " + type.fieldNames());
            }
            Object name = object.keySet().iterator().next();
            Object content = read("." + name, permitted(type, name), object.get(name));
            if (content == null) {
                throw new IllegalArgumentException("." + name + ": must not be null");
            }
            return Map.entry(name, content);
        }
        try {
            if (json != null && !(json instanceof Map) && !(json instanceof List)) {
                return ScalarTextConverter.parse(type.name, json.toString());
            }
        } catch (RuntimeException e) {
            // Ignore this exception. The one thrown below also says which format is expected.
        }
        throw invalid(json, ScalarTextConverter.expectation(type.name));
    }

    private List<@Nullable Object> readRecord(SchemaTypeNode type, @Nullable Object json) {
        if (!(json instanceof Map<?, ?> object)) {
            throw invalid(json, "an object with the fields " + type.fieldNames());
        }
        requireKnownFields(".", type, object);
        List<@Nullable Object> values = new ArrayList<>();
        for (SchemaTypeNode.Field field : type.fields) {
            if (object.containsKey(field.name())) {
                values.add(readField(field, object.get(field.name())));
            } else if (requiresPrimitives && field.type().isPrimitive()) {
                throw new IllegalArgumentException("." + field.name() + ": is missing, and must be "
                        + ScalarTextConverter.expectation(field.type().name));
            } else {
                values.add(field.type().defaultValue());
            }
            if (values.get(values.size() - 1) == null) {
                warnOfNull(type, field, !object.containsKey(field.name()));
            }
        }
        return values;
    }

    private void warnOfNull(SchemaTypeNode record, SchemaTypeNode.Field field, boolean isMissing) {
        if (isMissing) {
            warnings.accept(record.name + "." + field.name() + " is missing, and is imported as null");
        } else if (field.type().isContainer()) {
            warnings.accept(record.name + "." + field.name() + " is null; write [] if you mean an empty collection");
        }
    }

    static void requireKnownFields(String prefix, SchemaTypeNode type, Map<?, ?> object) {
        for (Object name : object.keySet()) {
            if (type.field((String) name) == null) {
                throw new IllegalArgumentException(prefix + EntityStringValidator.shortened((String) name, 100)
                        + ": is not a known field; use one of " + type.fieldNames());
            }
        }
    }

    private List<@Nullable Object> readElements(SchemaTypeNode type, @Nullable Object json) {
        boolean isMap = type.kind.equals("Map");
        List<@Nullable Object> values = new ArrayList<>();
        if (isMap && json instanceof Map<?, ?> object) {
            object.forEach((key, value) -> {
                values.add(read("." + key, typeAt(type, 0), key));
                values.add(read("." + key, typeAt(type, 1), value));
            });
        } else if (json instanceof List<?> elements) {
            for (int i = 0; i < elements.size(); i++) {
                String step = "[" + i + "]";
                if (!isMap) {
                    values.add(read(step, typeAt(type, 0), elements.get(i)));
                } else if (elements.get(i) instanceof List<?> pair && pair.size() == 2) {
                    values.add(read(step + "[0]", typeAt(type, 0), pair.get(0)));
                    values.add(read(step + "[1]", typeAt(type, 1), pair.get(1)));
                } else {
                    throw new IllegalArgumentException(step + ": must be an array of a key and a value");
                }
            }
        } else {
            throw invalid(json, isMap ? "an object" : "an array");
        }
        return values;
    }

    private static SchemaTypeNode permitted(SchemaTypeNode choice, @Nullable Object name) {
        SchemaTypeNode.Field field = name instanceof String text ? choice.field(text) : null;
        if (field == null) {
            throw invalid(name, "one of " + choice.fieldNames());
        }
        return field.type();
    }

    private static IllegalArgumentException invalid(@Nullable Object json, String expectation) {
        String actual = json instanceof Map
                ? "an object"
                : json instanceof List
                        ? "an array"
                        : json instanceof String text
                                ? EntityStringValidator.quoted(text)
                                : EntityStringValidator.shortened(String.valueOf(json), 64);
        return new IllegalArgumentException(": is " + actual + ", but must be " + expectation);
    }
}
