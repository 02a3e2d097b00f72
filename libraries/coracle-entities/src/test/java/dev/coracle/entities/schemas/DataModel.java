package dev.coracle.entities.schemas;

import static dev.coracle.entities.schemas.RandomVersion.SERIAL;

import dev.coracle.entities.schemas.RandomVersion.Change;
import dev.coracle.entities.schemas.RandomVersion.Field;
import dev.coracle.entities.schemas.RandomVersion.Role;
import dev.coracle.entities.schemas.RandomVersion.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Remembers every value that the application has created, and checks every value that it reads. A serial number in each
 * value tells what the other fields must be, whichever versions have written and read the value.
 */
final class DataModel {
    enum Promise {
        /** Each field that a version reads has the value that was written. */
        NO_MISREAD,
        /** No handler reads a value of which it would lose a field that was not declared as dropped. */
        NO_TRUNCATION,
        /** Each call, timer, message and refund takes effect exactly once. */
        EXACTLY_ONCE,
        /** A retry gets the stored result, whichever version sends it. */
        STORED_RESULTS,
        /** A host with an undeclared or premature change runs no handler, and is not ready. */
        REFUSAL,
        /** Hosts start and become ready, and a request fails only if a version cannot represent a newer value. */
        AVAILABILITY,
        /** A migration converts all values, and then reports that the declarations can be deleted. */
        MIGRATION
    }

    /**
     * A value as it was created.
     *
     * @param effect for a command, the key of the row that the command adds
     */
    record Value(Role role, String entity, RandomVersion writer, Map<Integer, Long> numbers, long effect) {}

    /** The version in which a migration has rewritten the values whose serial numbers are below {@code serials}. */
    private record Rewrite(RandomVersion version, int serials) {}

    private final List<RandomVersion> versions;
    private final Random random;
    private final List<Value> values = new ArrayList<>();
    private final List<Rewrite> rewrites = new ArrayList<>();
    private String violation = "";

    DataModel(List<RandomVersion> versions, Random random) {
        this.versions = versions;
        this.random = random;
    }

    /** Records a violation. It is thrown later, because Coracle would catch an exception inside a handler. */
    void require(boolean holds, Promise promise, Object... description) {
        if (!holds && violation.isEmpty()) {
            violation = promise + ": " + List.of(description);
        }
    }

    boolean isViolated() {
        return !violation.isEmpty();
    }

    void throwViolation() {
        if (isViolated()) {
            throw new AssertionError(violation);
        }
    }

    /** Returns a value with random numbers. New fields and large numbers are rare, so that most rollbacks succeed. */
    Value create(RandomVersion version, Role role, String entity, long effect) {
        Map<Integer, Field> previous =
                versions.get(Math.max(0, version.number - 1)).leavesOf(role);
        Map<Integer, Long> numbers = new TreeMap<>();
        version.leavesOf(role).forEach((id, field) -> {
            long number = field.type() == Type.ENUM
                    ? RandomVersion.pick(version.constants, random).id()
                    : field.type() != Type.INT && random.nextInt(30) == 0 ? 1L << 33 : 1 + random.nextInt(999);
            numbers.put(id, random.nextInt(10) < (previous.containsKey(id) ? 9 : 5) ? number : 0);
        });
        numbers.put(SERIAL, (long) values.size());
        values.add(new Value(role, entity, version, numbers, effect));
        return values.get(values.size() - 1);
    }

    Object createRecord(RandomVersion version, Role role, String entity, long effect) {
        return RecordValues.build(version, role, create(version, role, entity, effect).numbers);
    }

    /** Checks a record that a version has read, and returns the value that was written. */
    Value check(RandomVersion reader, Role role, Object record, boolean isHandler) {
        Map<Integer, Long> read = RecordValues.parse(reader, role, record);
        long serial = read.get(SERIAL);
        boolean exists = serial >= 0 && serial < values.size() && values.get((int) serial).role == role;
        require(exists, Promise.NO_MISREAD, record, "was never written");
        throwViolation();
        Value written = values.get((int) serial);
        read.forEach((id, number) -> require(
                number.equals(written.numbers.getOrDefault(id, 0L))
                        || (number == 0
                                && rewritesOf(written).stream()
                                        .anyMatch(version ->
                                                !version.leavesOf(role).containsKey(id))),
                Promise.NO_MISREAD,
                record,
                "field " + id,
                written.numbers,
                "from version " + written.writer.number + " to " + reader.number));
        require(
                !isHandler || !rewritesOf(written).isEmpty() || fits(written, reader),
                Promise.NO_TRUNCATION,
                record,
                written.numbers);
        return written;
    }

    private List<RandomVersion> rewritesOf(Value value) {
        return rewrites.stream()
                .filter(rewrite -> value.numbers.get(SERIAL) < rewrite.serials)
                .map(Rewrite::version)
                .toList();
    }

    void onMigration(RandomVersion version) {
        rewrites.add(new Rewrite(version, values.size()));
    }

    /** Returns true if a version has a place for each number of a value, except for the fields that it has dropped. */
    private boolean fits(Value value, RandomVersion version) {
        Map<Integer, Field> fields = version.leavesOf(value.role);
        return version.number >= value.writer.number
                || value.numbers.entrySet().stream().allMatch(entry -> {
                    Field field = fields.get(entry.getKey());
                    long number = entry.getValue();
                    return number == 0
                            || (field != null
                                    && (field.type() != Type.INT || number <= Integer.MAX_VALUE)
                                    && (field.type() != Type.ENUM
                                            || version.constants.stream().anyMatch(each -> each.id() == number)));
                });
    }

    /** Returns true if a version can send a command again. A 0 is another command than the null of a boxed field. */
    boolean canRepeat(Value command, RandomVersion version) {
        return fits(command, version)
                && versions.stream()
                        .flatMap(each -> each.fields.get(Role.COMMAND).stream())
                        .noneMatch(field ->
                                field.type() == Type.BOXED && command.numbers.getOrDefault(field.id(), 0L) == 0);
    }

    /** Returns true if an entity has ever had a value that the given version need not be able to read. */
    boolean hasUnreadableValue(String entity, RandomVersion reader) {
        return values.stream().anyMatch(value -> value.entity.equals(entity) && !isReadable(value, reader));
    }

    private boolean isReadable(Value value, RandomVersion reader) {
        if (rewritesOf(value).stream().anyMatch(version -> version.number > reader.number)) {
            return false;
        }
        for (int next = reader.number + 1; next <= value.writer.number; next++) {
            if (versions.get(next).changes.get(value.role == Role.ROW ? Role.NESTED : value.role) == Change.MIGRATE) {
                return false;
            }
        }
        Map<Integer, Field> written = value.writer.leavesOf(value.role);
        return fits(value, reader)
                && reader.leavesOf(value.role).values().stream()
                        .noneMatch(field -> field.type().isPrimitive()
                                && written.containsKey(field.id())
                                && !written.get(field.id()).type().isPrimitive()
                                && value.numbers.get(field.id()) == 0);
    }
}
