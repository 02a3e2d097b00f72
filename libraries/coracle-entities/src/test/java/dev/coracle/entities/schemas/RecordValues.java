package dev.coracle.entities.schemas;

import dev.coracle.entities.schemas.RandomVersion.Field;
import dev.coracle.entities.schemas.RandomVersion.Role;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Converts between generated records and maps from field IDs to numbers. The number of an empty field is 0. */
final class RecordValues {
    private RecordValues() {}

    static Object build(RandomVersion version, Role role, Map<Integer, Long> numbers) {
        Object[] arguments = version.fields.get(role).stream()
                .map(field -> valueOf(version, field, numbers))
                .toArray();
        try {
            return version.classOf(role).getConstructors()[0].newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    private static Object valueOf(RandomVersion version, Field field, Map<Integer, Long> numbers) {
        long number = numbers.getOrDefault(field.id(), 0L) * field.scale();
        Optional<Long> filled = Optional.of(number).filter(each -> each != 0);
        return switch (field.type()) {
            case INT -> Math.toIntExact(number);
            case LONG -> number;
            case BOXED -> filled.orElse(null);
            case OPTIONAL -> filled;
            case TEXT -> filled.map(String::valueOf).orElse(null);
            case ENUM -> filled.map(id -> constant(version, id)).orElse(null);
            case NESTED -> List.of(build(version, Role.NESTED, numbers));
        };
    }

    static Object constant(RandomVersion version, long id) {
        return version.load("Color")
                .getEnumConstants()[
                version.constants.stream().map(Field::id).toList().indexOf((int) id)];
    }

    static Map<Integer, Long> parse(RandomVersion version, Role role, Object record) {
        Map<Integer, Long> numbers = new TreeMap<>();
        RecordComponent[] components = record.getClass().getRecordComponents();
        for (int i = 0; i < components.length; i++) {
            Field field = version.fields.get(role).get(i);
            Object value;
            try {
                value = components[i].getAccessor().invoke(record);
            } catch (ReflectiveOperationException e) {
                throw new AssertionError(e);
            }
            value = value instanceof Optional<?> optional ? optional.orElse(null) : value;
            if (value instanceof List<?> list) {
                numbers.putAll(parse(version, Role.NESTED, list.get(0)));
            } else if (value instanceof Enum<?> constant) {
                numbers.put(field.id(), (long)
                        version.constants.get(constant.ordinal()).id());
            } else {
                long stored = value == null ? 0 : Long.parseLong(value.toString());
                numbers.put(field.id(), stored % field.scale() == 0 ? stored / field.scale() : -stored);
            }
        }
        return numbers;
    }
}
