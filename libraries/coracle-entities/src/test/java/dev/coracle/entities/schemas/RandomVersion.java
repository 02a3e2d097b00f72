package dev.coracle.entities.schemas;

import static java.util.stream.Collectors.joining;

import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One version of an application whose records are generated and compiled at run time. Each version differs from the
 * previous one by a few random changes. A field keeps its ID through all changes, and names are never reused.
 */
final class RandomVersion {
    static final int COUNT = 6;

    /** The ID of the field that identifies a value in the {@link DataModel}. */
    static final int SERIAL = 0;

    /** The records of the application. A row contains a list of one nested record. */
    enum Role {
        STATE,
        ROW,
        NESTED,
        COMMAND,
        RESULT
    }

    /** The types of fields. Each type before {@code OPTIONAL} can be widened to the next one. */
    enum Type {
        INT("int"),
        LONG("long"),
        BOXED("Long"),
        OPTIONAL("java.util.Optional<Long>"),
        TEXT("String"),
        ENUM("Color"),
        NESTED("java.util.List<Nested>");

        final String source;

        Type(String source) {
            this.source = source;
        }

        boolean isPrimitive() {
            return this == INT || this == LONG;
        }
    }

    enum Change {
        ADD,
        REORDER,
        WIDEN,
        RENAME,
        DROP,
        MIGRATE,
        ADD_CONSTANT,
        RENAME_CONSTANT,
        RENAME_COMMAND,
        RENAME_TABLE,
        DROP_TABLE
    }

    /** A field, or an enum constant. A field stores its number multiplied by {@code scale}. */
    record Field(int id, String name, Type type, long scale) {}

    private static long cachedSeed;
    private static List<RandomVersion> cached;

    final int number;
    final Map<Role, List<Field>> fields = new EnumMap<>(Role.class);
    final List<Field> constants = new ArrayList<>();
    String command = "Command0";
    String table = "table0";
    boolean hasSecondTable = true;

    /** The changes since the previous version. Each record changes in at most one way. */
    final Map<Role, Change> changes = new EnumMap<>(Role.class);

    private int nextId;
    private ClassLoader loader;

    private RandomVersion() {
        number = 0;
        nextId = SERIAL + 1;
        for (Role role : Role.values()) {
            fields.put(role, new ArrayList<>(List.of(newField(Type.LONG), newField(Type.LONG), newField(Type.INT))));
            if (role != Role.NESTED) {
                fields.get(role).add(0, new Field(SERIAL, "serial", Type.INT, 1));
            }
        }
        fields.get(Role.ROW).addAll(List.of(newField(Type.ENUM), newField(Type.NESTED)));
        constants.addAll(List.of(newField(Type.ENUM), newField(Type.ENUM)));
    }

    private RandomVersion(RandomVersion previous, Random random) {
        number = previous.number + 1;
        nextId = previous.nextId;
        previous.fields.forEach((role, list) -> fields.put(role, new ArrayList<>(list)));
        constants.addAll(previous.constants);
        command = previous.command;
        table = previous.table;
        hasSecondTable = previous.hasSecondTable;
        for (int count = 2 + random.nextInt(4); changes.size() < count; ) {
            Role role = pick(List.of(Role.values()), random);
            // Each version adds a field, because that is the usual change, and the one that a rollback can lose.
            Change change = changes.isEmpty() ? Change.ADD : pick(List.of(Change.values()), random);
            if (!changes.containsKey(role) && tryChange(role, change, random)) {
                changes.put(role, change);
            }
        }
    }

    /** Returns the compiled versions for a seed, oldest first. */
    static synchronized List<RandomVersion> generate(long seed) {
        if (cached == null || cachedSeed != seed) {
            Random random = new Random(new Random(seed).nextLong());
            List<RandomVersion> versions = new ArrayList<>(List.of(new RandomVersion()));
            while (versions.size() < COUNT) {
                versions.add(new RandomVersion(versions.get(versions.size() - 1), random));
            }
            compile(versions);
            cached = versions;
            cachedSeed = seed;
        }
        return cached;
    }

    static <T> T pick(List<T> list, Random random) {
        return list.get(random.nextInt(list.size()));
    }

    private Field newField(Type type) {
        return new Field(nextId++, newName(), type, 1);
    }

    private String newName() {
        return "f" + nextId++;
    }

    private boolean tryChange(Role role, Change change, Random random) {
        List<Field> list = fields.get(role);
        int index = random.nextInt(list.size());
        Field field = list.get(index);
        boolean isData = field.id != SERIAL && field.type != Type.NESTED;
        boolean isPossible = switch (change) {
            case ADD, RENAME -> true;
            case REORDER -> index > 0;
            case WIDEN -> field.type.compareTo(Type.OPTIONAL) < 0;
            case DROP -> isData && field.type != Type.ENUM && list.size() > 2;
            case MIGRATE -> isData && role != Role.ROW && field.type.isPrimitive();
            case ADD_CONSTANT, RENAME_CONSTANT, RENAME_TABLE -> role == Role.ROW;
            case DROP_TABLE -> role == Role.ROW && hasSecondTable;
            case RENAME_COMMAND -> role == Role.COMMAND;
        };
        if (!isPossible) {
            return false;
        }
        switch (change) {
            case ADD ->
                list.add(random.nextBoolean() ? list.size() : index, newField(Type.values()[random.nextInt(5)]));
            case REORDER -> Collections.swap(list, index, random.nextInt(index));
            case WIDEN ->
                list.set(index, new Field(field.id, field.name, Type.values()[field.type.ordinal() + 1], field.scale));
            case RENAME -> list.set(index, new Field(field.id, newName(), field.type, field.scale));
            case DROP -> list.remove(index);
            case MIGRATE ->
                list.set(
                        index,
                        new Field(field.id, newName(), random.nextBoolean() ? Type.LONG : Type.TEXT, field.scale * 10));
            case ADD_CONSTANT -> constants.add(0, newField(Type.ENUM));
            case RENAME_CONSTANT -> constants.set(0, new Field(constants.get(0).id, newName(), Type.ENUM, 1));
            case RENAME_COMMAND -> command = "Command" + number;
            case RENAME_TABLE -> table = "table" + number;
            case DROP_TABLE -> hasSecondTable = false;
        }
        return true;
    }

    /** Returns the fields of a record together with those of its nested record, by ID. */
    Map<Integer, Field> leavesOf(Role role) {
        Map<Integer, Field> leaves = new LinkedHashMap<>();
        for (Field field : fields.get(role)) {
            leaves.putAll(field.type == Type.NESTED ? leavesOf(Role.NESTED) : Map.of(field.id, field));
        }
        return leaves;
    }

    Class<? extends Record> classOf(Role role) {
        return load(nameOf(role)).asSubclass(Record.class);
    }

    Class<?> load(String simpleName) {
        try {
            return loader.loadClass("Version" + number + "$" + simpleName);
        } catch (ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }

    private String nameOf(Role role) {
        return switch (role) {
            case STATE -> "State";
            case ROW -> "Row";
            case NESTED -> "Nested";
            case COMMAND -> command;
            case RESULT -> "Result";
        };
    }

    private static void compile(List<RandomVersion> versions) {
        Map<String, String> sources = new LinkedHashMap<>();
        versions.forEach(version -> sources.put("Version" + version.number + ".java", version.toString()));
        Map<String, byte[]> classes =
                MutatingClassLoader.compile(List.of(MutatingClassLoader.testClasses("entities")), sources);
        ClassLoader loader = new ClassLoader(RandomVersion.class.getClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                byte[] bytes = classes.get(name);
                return bytes == null ? super.findClass(name) : defineClass(name, bytes, 0, bytes.length);
            }
        };
        versions.forEach(version -> version.loader = loader);
    }

    /** Returns the version's source code. */
    @Override
    public String toString() {
        String handlers = Handlers.class.getName();
        Function<Role, String> declaration = role -> "record " + nameOf(role)
                + fields.get(role).stream()
                        .map(field -> field.type.source + " " + field.name)
                        .collect(joining(", ", "(", ")"))
                + (role == Role.COMMAND ? " implements Request, " + handlers + ".Write<State, Result>" : "") + " {}";
        return "public interface Version" + number + " { // " + changes + "\n"
                + Stream.of(Role.values()).map(declaration).collect(joining("\n"))
                + constants.stream().map(Field::name).collect(joining(", ", "\nenum Color {", "}"))
                + "\nrecord Read() implements Request, " + handlers + ".Read<State> {}"
                + "\nsealed interface Request {}\n}";
    }
}
