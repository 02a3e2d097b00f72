package dev.coracle.etcd.internal.json;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The schema of a protobuf message: its fields' names, numbers and types. {@link EtcdMessageSchemas} declares all schemas before
 * any is used.
 */
public final class ProtobufMessageSchema {
    private static final Pattern UNDERSCORE = Pattern.compile("_(.)");

    enum Type {
        INT64,
        UINT64,
        BOOL,
        ENUM,
        BYTES,
        STRING,
        MESSAGE
    }

    /**
     * One field of a message.
     *
     * @param constants the names of an enum's constants, indexed by number
     */
    record Field(
            int number,
            String name,
            Type type,
            boolean repeated,
            List<String> constants,
            @Nullable ProtobufMessageSchema inner) {
        ProtobufMessageSchema message() {
            return Objects.requireNonNull(inner);
        }
    }

    private final Map<Integer, Field> byNumber = new HashMap<>();
    private final Map<String, Field> byName = new HashMap<>();

    ProtobufMessageSchema() {}

    ProtobufMessageSchema with(int number, String name, Type type) {
        return add(new Field(number, name, type, false, List.of(), null));
    }

    ProtobufMessageSchema with(int number, String name, ProtobufMessageSchema inner) {
        return add(new Field(number, name, Type.MESSAGE, false, List.of(), inner));
    }

    ProtobufMessageSchema withEnum(int number, String name, String... constants) {
        return add(new Field(number, name, Type.ENUM, false, List.of(constants), null));
    }

    ProtobufMessageSchema withList(int number, String name, Type type, String... constants) {
        return add(new Field(number, name, type, true, List.of(constants), null));
    }

    ProtobufMessageSchema withList(int number, String name, ProtobufMessageSchema inner) {
        return add(new Field(number, name, Type.MESSAGE, true, List.of(), inner));
    }

    private ProtobufMessageSchema add(Field field) {
        byNumber.put(field.number(), field);
        byName.put(field.name(), field);
        byName.put(
                UNDERSCORE
                        .matcher(field.name())
                        .replaceAll(match -> Character.toString(
                                Character.toUpperCase(match.group(1).charAt(0)))),
                field);
        return this;
    }

    @Nullable
    Field field(int number) {
        return byNumber.get(number);
    }

    /**
     * Returns the field with the given name, or null if there is none. As protobuf's JSON mapping requires, the name
     * may be in snake case ({@code range_end}) or camel case ({@code rangeEnd}).
     */
    @Nullable
    Field field(String name) {
        return byName.get(name);
    }
}
