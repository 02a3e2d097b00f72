package dev.coracle.entities.schemas;

import static dev.coracle.entities.schemas.RandomVersion.pick;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A random history of an application's classes, which converts values eagerly, one release at a time. It uses no code
 * of the product. A value maps the ID of each field, including nested ones, to a number. An absent field is null.
 */
final class HistoryModel {
    /** The classes of the application. The outer record contains the other two. */
    enum Part {
        OUTER,
        NESTED,
        COLOR
    }

    /** Each type before {@code OPTIONAL} can be widened to the next one. */
    enum Type {
        INT,
        LONG,
        BOXED,
        OPTIONAL,
        TEXT,
        NESTED,
        NESTED_LIST,
        COLOR;

        boolean isPrimitive() {
            return this == INT || this == LONG;
        }

        boolean isNumber() {
            return compareTo(TEXT) <= 0;
        }
    }

    enum Change {
        NONE,
        ADD,
        REORDER,
        WIDEN,
        RENAME,
        DROP,
        FUNCTION_KEEPING_NAMES,
        FUNCTION_RENAMING,
        FUNCTION_ADDING,
        FUNCTION_REMOVING,
        FUNCTION_TO_TEXT,
        FUNCTION_UNDOING,
        FUNCTION_WIDENING,
        FUNCTION_KEEPING_FIELDS;

        boolean isFunction() {
            return compareTo(DROP) > 0;
        }
    }

    /** A field or an enum constant. */
    record Field(int id, String name, Type type) {
        @Override
        public String toString() {
            return type + " " + name + "#" + id;
        }
    }

    /** One version of a class, and the change that has led to it. */
    record Version(Change change, List<Field> fields) {
        Field withId(long id) {
            return fields.stream().filter(field -> field.id == id).findFirst().orElse(null);
        }

        boolean has(String name) {
            return fields.stream().anyMatch(field -> field.name.equals(name));
        }

        List<String> layout() {
            return fields.stream()
                    .map(field -> field.type + field.name)
                    .sorted()
                    .toList();
        }
    }

    /** The ID of the outer record's enum field, whose number is a constant's ID. */
    static final int COLOR = 0;

    final List<Map<Part, Version>> releases = new ArrayList<>();

    /** For each release, the number that ends the names of its commands, its table and its task type. */
    final List<Integer> suffixes = new ArrayList<>(List.of(0));

    private final Random random;
    private int nextId = COLOR + 1;

    /** The first release whose functions increase the revision of their class. */
    private final int revisedFrom;

    HistoryModel(Random random, int revisedFrom) {
        this.revisedFrom = revisedFrom;
        this.random = random;
        Field nested = newField(random.nextBoolean() ? Type.NESTED : Type.NESTED_LIST);
        releases.add(new EnumMap<>(Map.of(
                Part.OUTER,
                        new Version(
                                Change.NONE,
                                List.of(
                                        newField(Type.INT),
                                        nested,
                                        new Field(COLOR, "color", Type.COLOR),
                                        newField(Type.LONG))),
                Part.NESTED, new Version(Change.NONE, List.of(newField(Type.INT), newField(Type.LONG))),
                Part.COLOR,
                        new Version(
                                Change.NONE,
                                List.of(newField(Type.COLOR), newField(Type.COLOR), newField(Type.COLOR))))));
    }

    int latest() {
        return releases.size() - 1;
    }

    Version version(int release, Part part) {
        return releases.get(release).get(part);
    }

    boolean alwaysUsesRevisions() {
        return revisedFrom == 0;
    }

    int revision(Part part, int release) {
        return 1
                + (int) IntStream.rangeClosed(revisedFrom, release)
                        .filter(each -> version(each, part).change.isFunction())
                        .count();
    }

    /** Adds a release. It may reuse the names that no release since {@code oldest} has. */
    void addRelease(int oldest) {
        Map<Part, Version> release = new EnumMap<>(Part.class);
        for (Part part : Part.values()) {
            List<Change> changes = part == Part.COLOR
                    ? List.of(Change.ADD, Change.REORDER, Change.RENAME, Change.FUNCTION_REMOVING)
                    : List.copyOf(EnumSet.range(
                            Change.NONE,
                            releases.size() < revisedFrom ? Change.FUNCTION_UNDOING : Change.FUNCTION_KEEPING_FIELDS));
            Change change = random.nextInt(part == Part.OUTER ? 1 : 3) == 0 ? pick(changes, random) : Change.NONE;
            release.put(part, change(part, change, oldest));
        }
        releases.add(release);
        suffixes.add(random.nextInt(6) == 0 ? latest() : suffixes.get(latest() - 1));
    }

    private Version change(Part part, Change change, int oldest) {
        List<Field> fields = new ArrayList<>(version(latest(), part).fields);
        List<Field> editable = fields.stream()
                .filter(each -> part == Part.COLOR || change == Change.RENAME || each.type.isNumber())
                .toList();
        Field field = pick(editable, random);
        int index = fields.indexOf(field);
        boolean isPossible = switch (change) {
            case WIDEN, FUNCTION_WIDENING -> field.type.compareTo(Type.OPTIONAL) < 0;
            case DROP, FUNCTION_REMOVING -> editable.size() > 1;
            case FUNCTION_KEEPING_NAMES, FUNCTION_TO_TEXT -> field.type.isPrimitive();
            case FUNCTION_UNDOING ->
                latest() > 0 && !version(latest() - 1, part).fields.equals(fields);
            default -> true;
        };
        switch (isPossible ? change : Change.NONE) {
            case NONE, FUNCTION_KEEPING_FIELDS -> {}
            case ADD, FUNCTION_ADDING ->
                fields.add(
                        random.nextInt(fields.size() + 1),
                        new Field(
                                nextId++,
                                freeName(part, oldest),
                                part == Part.COLOR ? Type.COLOR : Type.values()[random.nextInt(5)]));
            case FUNCTION_UNDOING -> fields = version(latest() - 1, part).fields;
            case REORDER -> Collections.shuffle(fields, random);
            case WIDEN, FUNCTION_WIDENING ->
                fields.set(index, new Field(field.id, field.name, Type.values()[field.type.ordinal() + 1]));
            case RENAME, FUNCTION_RENAMING ->
                fields.set(index, new Field(field.id, freeName(part, oldest), field.type));
            case DROP, FUNCTION_REMOVING -> fields.remove(index);
            case FUNCTION_KEEPING_NAMES ->
                fields.set(index, new Field(field.id, field.name, field.type == Type.INT ? Type.LONG : Type.INT));
            case FUNCTION_TO_TEXT -> fields.set(index, new Field(field.id, field.name, Type.TEXT));
        }
        if (alwaysUsesRevisions()
                && change == Change.WIDEN
                && field.type == Type.LONG
                && version(0, part).withId(field.id) == null) {
            // The manual asks for a function to box a field that older backups lack.
            return new Version(Change.FUNCTION_WIDENING, fields);
        }
        return new Version(isPossible ? change : Change.NONE, fields);
    }

    /** Returns the previous release's fields of a class, of which one is omitted, misspelled or too narrow. */
    List<Field> inexactCopy(Part part, Random mistakes) {
        List<Field> fields = new ArrayList<>(version(latest() - 1, part).fields);
        int index = mistakes.nextInt(fields.size());
        Field field = fields.remove(index);
        boolean canBeNarrower = field.type != Type.INT && field.type.compareTo(Type.OPTIONAL) <= 0;
        if (canBeNarrower && mistakes.nextBoolean()) {
            fields.add(index, new Field(field.id, field.name, Type.values()[field.type.ordinal() - 1]));
        } else if (fields.isEmpty() || mistakes.nextBoolean()) {
            fields.add(index, new Field(field.id, field.name + "x", field.type));
        }
        return fields;
    }

    /** Returns true if a deployed function without a revision takes fields with the same names. */
    boolean resemblesDeployedInput(Part part, List<Field> fields) {
        return IntStream.range(1, Math.min(latest(), revisedFrom))
                .filter(release -> version(release, part).change.isFunction())
                .mapToObj(release -> version(release - 1, part))
                .anyMatch(input -> input.fields.size() == fields.size()
                        && fields.stream().allMatch(field -> input.has(field.name)));
    }

    boolean addsFunctionWithoutRevision() {
        return latest() < revisedFrom
                && Stream.of(Part.values())
                        .anyMatch(part -> version(latest(), part).change.isFunction());
    }

    private Field newField(Type type) {
        return new Field(nextId, "f" + nextId++, type);
    }

    private String freeName(Part part, int oldest) {
        return releases.stream()
                .flatMap(release -> release.get(part).fields.stream())
                .map(Field::name)
                .filter(name -> releases.stream()
                        .skip(oldest)
                        .noneMatch(release -> release.get(part).has(name)))
                .findFirst()
                .orElse("f" + nextId++);
    }

    /** Returns true if two different fields have had the same name since the given release. */
    boolean reusesName(int since) {
        List<Field> all = releases.stream()
                .skip(since)
                .flatMap(release -> release.values().stream())
                .flatMap(version -> version.fields.stream())
                .toList();
        return all.stream()
                .anyMatch(
                        field -> all.stream().anyMatch(other -> field.name.equals(other.name) && field.id != other.id));
    }

    /** Returns true if the latest release boxes a field that was added after the given release. */
    boolean boxesAddedField(int since) {
        return Stream.of(Part.values())
                .anyMatch(part -> version(latest(), part).fields.stream()
                        .anyMatch(field -> field.type == Type.BOXED
                                && version(since, part).withId(field.id) == null
                                && version(latest() - 1, part).withId(field.id) != null));
    }

    /** Returns true if the latest release has a name that was gone after a function since the given release. */
    boolean reusesInputName(int since) {
        for (Part part : Part.values()) {
            for (int release = since + 1; release < latest(); release++) {
                Version output = version(release, part);
                List<Map<Part, Version>> later = releases.subList(release, latest());
                if (output.change.isFunction()
                        && release < revisedFrom
                        && version(release - 1, part).fields.stream()
                                .anyMatch(field -> later.stream()
                                                .anyMatch(
                                                        each -> !each.get(part).has(field.name))
                                        && version(latest(), part).has(field.name))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns true if a class has returned to its fields and revision from before a function, since the given release. */
    boolean repeatsLayout(int since) {
        return Stream.of(Part.values())
                .anyMatch(part -> IntStream.range(since, latest())
                        .anyMatch(old -> IntStream.rangeClosed(old + 1, latest())
                                .anyMatch(later -> repeatsLayout(part, old, later))));
    }

    private boolean repeatsLayout(Part part, int old, int later) {
        return hasFunction(part, old, later)
                && revision(part, old) == revision(part, later)
                && version(old, part).layout().equals(version(later, part).layout());
    }

    boolean hasFunction(Part part, int from, int to) {
        return IntStream.rangeClosed(from + 1, to)
                .anyMatch(release -> version(release, part).change.isFunction());
    }

    /** Returns true if a function adds no field name or revision, in which case a file's schema may be ambiguous. */
    boolean hasFunctionWithoutNewName() {
        return releases.stream()
                .limit(revisedFrom)
                .flatMap(release -> release.values().stream())
                .anyMatch(version -> version.change == Change.FUNCTION_KEEPING_NAMES
                        || version.change == Change.FUNCTION_REMOVING
                        || version.change == Change.FUNCTION_UNDOING);
    }

    List<Field> numbers(int release) {
        return releases.get(release).values().stream()
                .flatMap(version -> version.fields.stream())
                .filter(field -> field.type.isNumber())
                .toList();
    }

    Map<Integer, Long> randomValue(int release) {
        Map<Integer, Long> value = new TreeMap<>();
        for (Field field : numbers(release)) {
            if (random.nextInt(4) > 0) {
                value.put(field.id, 1L + random.nextInt(999));
            } else if (field.type.isPrimitive()) {
                value.put(field.id, 0L);
            }
        }
        value.put(COLOR, (long) pick(version(release, Part.COLOR).fields, random).id);
        return value;
    }

    /** Rewrites the given classes of a value in each release after {@code from}, up to {@code to}. */
    Map<Integer, Long> upgrade(Map<Integer, Long> written, Set<Part> parts, int from, int to) {
        Map<Integer, Long> value = new TreeMap<>(written);
        for (int release = from + 1; release <= to; release++) {
            for (Part part : parts) {
                Version next = version(release, part);
                if (part == Part.COLOR && next.withId(value.get(COLOR)) == null) {
                    value.put(COLOR, (long) next.fields.get(0).id);
                }
                version(release - 1, part).fields.stream()
                        .filter(field -> next.withId(field.id) == null)
                        .forEach(field -> value.remove(field.id));
                for (Field field : next.fields) {
                    if (next.change.isFunction() && field.type.isNumber()) {
                        // Skipping, repeating or reordering functions changes the result.
                        value.put(field.id, 3 * value.getOrDefault(field.id, 0L) + release);
                    } else if (field.type.isPrimitive()) {
                        value.putIfAbsent(field.id, 0L);
                    }
                }
            }
        }
        return value;
    }

    /** Returns what an older release reads, or null if it must refuse the value. A caller ignores unknown fields. */
    Map<Integer, Long> downgrade(Map<Integer, Long> written, int from, int to, boolean isCaller) {
        if (hasFunction(Part.OUTER, to, from)
                || hasFunction(Part.NESTED, to, from)
                || version(to, Part.COLOR).withId(written.get(COLOR)) == null) {
            return null;
        }
        Map<Integer, Long> value = new TreeMap<>(written);
        for (Field field : numbers(from)) {
            Field older = numbers(to).stream()
                    .filter(each -> each.id == field.id)
                    .findFirst()
                    .orElse(null);
            Long number = older == null ? value.remove(field.id) : value.get(field.id);
            boolean isEmpty = number == null || (number == 0 && field.type.isPrimitive());
            if (older == null ? !isEmpty && !isCaller : number == null && older.type.isPrimitive()) {
                return null;
            }
        }
        numbers(to).stream()
                .filter(field -> field.type.isPrimitive())
                .forEach(field -> value.putIfAbsent(field.id, 0L));
        return value;
    }
}
