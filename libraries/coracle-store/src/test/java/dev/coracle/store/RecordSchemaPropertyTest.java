package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import dev.coracle.StoppedMember;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Draws pairs of record schemas, and passes a value from the first to the second through a client, a new member, a
 * backup, a snapshot and a map. Each field must be read under its own name, or the value must be refused. Set
 * {@code schemas.seed} and {@code schemas.pairs} to draw other pairs.
 */
@Tag("slow")
class RecordSchemaPropertyTest {
    @RegisterExtension
    static final OneMember STORE = new OneMember();

    private static final long SEED = Long.getLong("schemas.seed", 20_270_104);
    private static final int PAIRS = Integer.getInteger("schemas.pairs", 16);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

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
        NONE;

        boolean isCompatible() {
            return this == APPEND || this == WIDEN || this == NONE;
        }
    }

    private record Field(String type, String name) {}

    private record Pair(String writer, String reader, boolean compatible) {}

    @TempDir
    private Path directory;

    private final Random random = new Random(SEED);
    private int names;

    @Test
    void aValueIsReadCorrectlyOrRefused() throws Exception {
        System.out.println("pairs of record schemas, seed " + SEED);
        List<Pair> pairs = new ArrayList<>();
        StringBuilder source = new StringBuilder("public class Drawn {\n");
        for (int i = 0; i < PAIRS; i++) {
            Pair pair =
                    draw(Edit.values()[i % Edit.values().length], i >= Edit.values().length && random.nextBoolean());
            pairs.add(pair);
            source.append("public interface W%d { %s }%npublic interface R%d { %s }%n"
                    .formatted(i, pair.writer, i, pair.reader));
        }
        Path file = Files.writeString(directory.resolve("Drawn.java"), source.append("}"));
        assertThat(ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(System.out, System.err, "-proc:none", file.toString()))
                .isZero();

        try (URLClassLoader classes =
                new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
            for (int i = 0; i < PAIRS; i++) {
                Class<?> writer = classes.loadClass("Drawn$W" + i + "$Value");
                Class<?> reader = classes.loadClass("Drawn$R" + i + "$Value");
                check(pairs.get(i), "pair" + i, writer, reader);
            }
        }
    }

    private Pair draw(Edit edit, boolean twice) {
        List<Field> outer = fields(TYPES);
        List<Field> inner = fields(TYPES.subList(0, TYPES.size() - 1));
        String writer = source(outer, inner);
        boolean compatible = true;
        for (Edit each : twice ? List.of(edit, Edit.values()[random.nextInt(Edit.values().length)]) : List.of(edit)) {
            boolean nested = outer.stream().anyMatch(field -> field.type.equals("Inner")) && random.nextBoolean();
            apply(each, nested ? inner : outer);
            compatible &= each.isCompatible();
        }
        return new Pair(writer, source(outer, inner), compatible);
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
            case APPEND -> fields.add(field("long"));
            case WIDEN -> fields.replaceAll(field -> field.type.equals("int") ? new Field("long", field.name) : field);
            case SWAP -> Collections.swap(fields, i, (i + 1) % fields.size());
            case INSERT -> fields.add(i, field(chosen.type));
            case REMOVE -> fields.remove(i);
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

    private <W, R> void check(Pair pair, String name, Class<W> writer, Class<R> reader) throws Exception {
        W value = writer.cast(valueOf(writer));
        Path root = directory.resolve(name);
        Map<String, Callable<Object>> paths = new TreeMap<>();
        paths.put("map", () -> {
            STORE.member().map(name, Codec.records(writer)).put("key", value);
            return STORE.client().map(name, Codec.records(reader)).get("key").orElseThrow();
        });
        paths.put("client", () -> {
            try (var member = applying(reader).inMemory().start();
                    var client = RaftClient.builder(Codec.records(writer), Codec.utf8())
                            .addresses(member.raftAddress())
                            .requestTimeout(TIMEOUT)
                            .open()) {
                client.propose(value).join();
                return last(member);
            }
        });
        paths.put("member", () -> {
            try (var leader = applying(writer).inMemory().start()) {
                leader.propose(value).join();
                try (var joiner = applying(reader)
                        .inMemory()
                        .join(leader.raftAddress())
                        .learner(true)
                        .start()) {
                    return last(joiner);
                }
            }
        });
        paths.put("backup", () -> {
            try (var member =
                    applying(writer).dataDirectory(root.resolve("original")).start()) {
                member.propose(value).join();
            }
            ByteArrayOutputStream backup = new ByteArrayOutputStream();
            try (StoppedMember stopped = StoppedMember.open(root.resolve("original"))) {
                stopped.backup(backup);
            }
            StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), root.resolve("restored"));
            try (var restored =
                    applying(reader).dataDirectory(root.resolve("restored")).start()) {
                return last(restored);
            }
        });
        paths.put("snapshot", () -> {
            Codec<W> records = Codec.records(writer);
            try (var member = member(new Values<>(writer), Codec.of(records::encode, records::decode))
                    .dataDirectory(root.resolve("snapshot"))
                    .start()) {
                member.propose(value).join();
                member.snapshot().join();
            }
            Codec<R> unused = Codec.of(command -> new byte[0], bytes -> reader.cast(null));
            try (var member = member(new Values<>(reader), unused)
                    .dataDirectory(root.resolve("snapshot"))
                    .start()) {
                return last(member);
            }
        });

        for (Map.Entry<String, Callable<Object>> path : paths.entrySet()) {
            String description = path.getKey() + " with " + pair + ", seed " + SEED;
            Object read;
            try {
                read = path.getValue().call();
            } catch (Exception refusal) {
                assertThat(pair.compatible)
                        .as("%s is refused: %s", description, refusal)
                        .isFalse();

                assertThat(refusal.toString())
                        .as(description)
                        .containsAnyOf("would be misread", "update this node", "cannot be decoded");
                continue;
            }
            assertThat(setFields("", read)).as(description).isEqualTo(setFields("", value));
        }
    }

    private static <C> RaftBuilder<C, String, Values<C>> applying(Class<C> type) {
        return member(new Values<>(type), Codec.records(type));
    }

    private static <C> RaftBuilder<C, String, Values<C>> member(Values<C> machine, Codec<C> commands) {
        return Raft.builder(machine, commands, Codec.utf8())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .requestTimeout(TIMEOUT);
    }

    private static <C> Object last(Raft<C, String, Values<C>> member) {
        return member.read(machine -> machine.values.get(machine.values.size() - 1))
                .join();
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

    /** Keeps its commands, and writes them to snapshots with a codec that the builder is not told about. */
    private static final class Values<C> implements StateMachine<C, String> {
        final List<C> values = new CopyOnWriteArrayList<>();
        final Codec<List<C>> codec;

        Values(Class<C> type) {
            codec = Codec.list(Codec.records(type));
        }

        @Override
        public String apply(C command) {
            values.add(command);
            return "";
        }

        @Override
        public PinnedState snapshot() {
            List<C> pinned = List.copyOf(values);
            return out -> out.write(codec.encode(pinned));
        }

        @Override
        public void restore(InputStream in) throws IOException {
            values.clear();
            values.addAll(codec.decode(in.readAllBytes()));
        }
    }
}
