package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Draws chains of three releases of a record, and passes a value from the first to the last through each of the {@link
 * RecordPlaces}. Each field must be read under its own name, or the value must be refused. Set {@code schemas.seed} and
 * {@code schemas.chains} to draw other chains.
 */
@Tag("slow")
class RecordSchemaPropertyTest {
    @RegisterExtension
    static final OneMember STORE = new OneMember();

    private static final long SEED = Long.getLong("schemas.seed", 20_270_104);
    private static final int CHAINS = Integer.getInteger("schemas.chains", 9);

    /** The types of fields. Most share an encoding with another, so that a misread would not fail by itself. */
    private static final List<String> TYPES =
            List.of("long", "long", "int", "boolean", "String", "String", "Long", "Inner");

    private enum Edit {
        APPEND,
        WIDEN,
        SWAP,
        INSERT,
        REMOVE,
        RENAME,
        RETYPE,
        REMOVE_LAST,
        NONE;

        boolean isCompatible() {
            return this == APPEND || this == WIDEN || this == NONE;
        }
    }

    private record Field(String type, String name) {}

    private record Chain(List<String> releases, boolean compatible) {}

    @TempDir
    private Path directory;

    private final Random random = new Random(SEED);
    private int names;

    /** The type of the next appended field, with which it can read a removed one. */
    private String removedType = "long";

    @Test
    void aValueIsReadCorrectlyOrRefused() throws Exception {
        System.out.println("chains of record schemas, seed " + SEED);
        List<Chain> chains = new ArrayList<>();
        for (int i = 0; i < CHAINS; i++) {
            Edit edit = Edit.values()[i % Edit.values().length];
            Edit other = i < Edit.values().length ? Edit.APPEND : Edit.values()[random.nextInt(Edit.values().length)];
            chains.add(draw(
                    edit == Edit.REMOVE_LAST || random.nextBoolean() ? List.of(edit, other) : List.of(other, edit)));
        }
        try (URLClassLoader first = compile(chains, 0);
                URLClassLoader second = compile(chains, 1);
                URLClassLoader third = compile(chains, 2)) {
            for (int i = 0; i < CHAINS; i++) {
                List<Class<?>> releases = new ArrayList<>();
                for (ClassLoader release : List.of(first, second, third)) {
                    releases.add(release.loadClass("Drawn$Chain" + i + "$Value"));
                }
                check(chains.get(i), "chain" + i, releases);
            }
        }
    }

    /** Compiles one release of all chains. Its state machines have their own classes, as in a real application. */
    private URLClassLoader compile(List<Chain> chains, int release) throws IOException {
        StringBuilder source = new StringBuilder("public class Drawn {\n");
        for (String machine : List.of("Decoded", "Encoded", "OnDisk", "Returning")) {
            source.append(
                    "public static class %1$s extends dev.coracle.store.RecordPlaces.%1$s {}%n".formatted(machine));
        }
        for (int i = 0; i < chains.size(); i++) {
            source.append("public interface Chain%d { %s }%n"
                    .formatted(i, chains.get(i).releases.get(release)));
        }
        Path folder = Files.createDirectory(directory.resolve("release" + release));
        Path file = Files.writeString(folder.resolve("Drawn.java"), source.append("}"));
        assertThat(ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(System.out, System.err, "-proc:none", file.toString()))
                .isZero();
        return new URLClassLoader(new URL[] {folder.toUri().toURL()});
    }

    private Chain draw(List<Edit> edits) {
        List<Field> outer = fields(TYPES);
        List<Field> inner = fields(TYPES.subList(0, TYPES.size() - 1));
        List<Field> edited =
                outer.stream().anyMatch(field -> field.type.equals("Inner")) && random.nextBoolean() ? inner : outer;
        List<String> releases = new ArrayList<>(List.of(source(outer, inner)));
        removedType = "long";
        for (Edit edit : edits) {
            apply(edit, edited);
            releases.add(source(outer, inner));
        }
        return new Chain(releases, edits.stream().allMatch(Edit::isCompatible));
    }

    private List<Field> fields(List<String> types) {
        List<Field> fields = new ArrayList<>();
        for (int count = 3 + random.nextInt(2); count > 0; count--) {
            fields.add(field(types.get(random.nextInt(types.size()))));
        }
        return fields;
    }

    private Field field(String type) {
        return new Field(type, "f" + names++);
    }

    private void apply(Edit edit, List<Field> fields) {
        int i = random.nextInt(fields.size());
        Field chosen = fields.get(i);
        switch (edit) {
            case APPEND -> fields.add(field(removedType));
            case WIDEN -> fields.replaceAll(field -> field.type.equals("int") ? new Field("long", field.name) : field);
            case SWAP -> Collections.swap(fields, i, (i + 1) % fields.size());
            case INSERT -> fields.add(i, field(chosen.type));
            case REMOVE -> fields.remove(i);
            case REMOVE_LAST -> removedType = fields.remove(fields.size() - 1).type;
            case RENAME -> fields.set(i, field(chosen.type));
            case RETYPE -> fields.set(i, new Field(TYPES.get(random.nextInt(TYPES.size() - 1)), chosen.name));
            case NONE -> {}
        }
    }

    private static String source(List<Field> outer, List<Field> inner) {
        return "record Value(%s) {} record Inner(%s) {}".formatted(source(outer), source(inner));
    }

    private static String source(List<Field> fields) {
        return fields.stream().map(field -> field.type + " " + field.name).collect(Collectors.joining(", "));
    }

    private void check(Chain chain, String name, List<Class<?>> releases) throws Exception {
        Object value = valueOf(releases.get(0));
        RecordPlaces places = new RecordPlaces(STORE, directory.resolve(name), releases, value, chain.compatible);
        for (Map.Entry<String, Callable<Object>> place : places.all().entrySet()) {
            String description = place.getKey() + " with " + chain + ", seed " + SEED;
            Object read;
            try {
                read = place.getValue().call();
            } catch (Exception refusal) {
                assertThat(chain.compatible)
                        .as("%s is refused: %s", description, refusal)
                        .isFalse();
                assertThat(refusal.toString())
                        .as(description)
                        .containsAnyOf("would be misread", "update this node", "cannot be decoded", "cannot decode");
                continue;
            }
            assertThat(setFields("", read)).as(description).isEqualTo(setFields("", value));
        }
    }

    /** Returns a value in which no field has its default, and in which no two numbers or strings are equal. */
    private Object valueOf(Class<?> type) throws ReflectiveOperationException {
        if (type.isRecord()) {
            List<Object> values = new ArrayList<>();
            for (RecordComponent component : type.getRecordComponents()) {
                values.add(valueOf(component.getType()));
            }
            return type.getDeclaredConstructors()[0].newInstance(values.toArray());
        }
        int number = ++names;
        return Map.<Class<?>, Object>of(boolean.class, true, int.class, number, String.class, "text" + number)
                .getOrDefault(type, (long) number);
    }

    /** Returns the fields that do not have their default values, by path. */
    private static Map<String, String> setFields(String prefix, Object record) throws ReflectiveOperationException {
        Map<String, String> fields = new TreeMap<>();
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            Object value = component.getAccessor().invoke(record);
            if (value instanceof Record) {
                fields.putAll(setFields(prefix + component.getName() + ".", value));
            } else if (!Arrays.asList(null, 0, 0L, false).contains(value)) {
                fields.put(prefix + component.getName(), String.valueOf(value));
            }
        }
        return fields;
    }
}
