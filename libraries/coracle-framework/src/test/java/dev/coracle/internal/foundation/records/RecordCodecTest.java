package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.testsupport.Mutations;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("jdk")
class RecordCodecTest {
    private static final long SEED = 20_261_223;

    enum Unit {
        PIECE,
        BOX {
            @Override
            public String toString() {
                return "a box";
            }
        }
    }

    record Primitives(byte a, short b, int c, long d, char e, boolean f, float g, double h) {}

    record Boxes(Byte a, Short b, Integer c, Long d, Character e, Boolean f, Float g, Double h) {}

    record Values(
            String text,
            BigDecimal price,
            BigInteger large,
            Instant at,
            Duration time,
            LocalDate day,
            UUID id,
            Unit unit) {}

    sealed interface Shape {
        sealed interface Round extends Shape {}

        record Circle(int radius) implements Round {}

        enum Fixed implements Shape {
            UNIT_SQUARE,
            NONE {}
        }

        record Group(List<Shape> shapes, Map<String, ? extends Shape> named, Optional<Group> next) implements Shape {}
    }

    record Everything(
            Primitives primitives,
            Boxes boxes,
            Values values,
            List<Set<Integer>> sets,
            Map<Values, List<String>> map,
            Optional<String> note,
            Shape shape) {}

    private static final Codec<Everything> EVERYTHING = Codec.records(Everything.class);
    private static final Codec<Shape> SHAPES = Codec.records(Shape.class);

    /** Random values, with {@code null} among those that may be. */
    private record Chance(Random random) {
        Everything everything() {
            return new Everything(
                    primitives(),
                    orNull(this::boxes),
                    orNull(this::values),
                    orNull(() -> list(n -> new LinkedHashSet<>(list(m -> random.nextInt(50))))),
                    orNull(() -> {
                        Map<Values, List<String>> map = new LinkedHashMap<>();
                        list(n -> map.put(values(), list(m -> text())));
                        return map;
                    }),
                    orNull(() -> Optional.ofNullable(orNull(this::text))),
                    shape(3));
        }

        private Primitives primitives() {
            return new Primitives(
                    (byte) random.nextInt(),
                    (short) random.nextInt(),
                    random.nextInt() >> random.nextInt(32),
                    random.nextLong() >> random.nextInt(64),
                    (char) random.nextInt(),
                    random.nextBoolean(),
                    Float.intBitsToFloat(random.nextInt()),
                    Double.longBitsToDouble(random.nextLong()));
        }

        private Boxes boxes() {
            Primitives p = primitives();
            return new Boxes(p.a(), p.b(), orNull(p::c), p.d(), p.e(), orNull(p::f), p.g(), p.h());
        }

        private Values values() {
            return new Values(
                    orNull(this::text),
                    orNull(() -> new BigDecimal(new BigInteger(80, random), random.nextInt())),
                    new BigInteger(random.nextInt(200), random).negate(),
                    Instant.ofEpochSecond(random.nextInt(), random.nextInt(1_000_000_000)),
                    Duration.ofSeconds(random.nextLong(), random.nextInt(1_000_000_000)),
                    LocalDate.ofEpochDay(random.nextInt()),
                    new UUID(random.nextLong(), random.nextLong()),
                    orNull(() -> Unit.values()[random.nextInt(2)]));
        }

        private Shape shape(int depth) {
            return switch (random.nextInt(depth == 0 ? 3 : 5)) {
                case 0 -> null;
                case 1 -> new Shape.Circle(random.nextInt());
                case 2 -> Shape.Fixed.values()[random.nextInt(2)];
                default -> group(depth);
            };
        }

        private Shape.Group group(int depth) {
            Map<String, Shape> named = new LinkedHashMap<>();
            list(n -> named.put(text(), shape(depth - 1)));
            return new Shape.Group(
                    list(n -> shape(depth - 1)),
                    named,
                    depth > 1 && random.nextBoolean() ? Optional.of(group(depth - 1)) : Optional.empty());
        }

        private String text() {
            String letters = random.nextBoolean() ? "abc" : "aß€\ud83d\ude00";
            return letters.repeat(random.nextInt(4));
        }

        private <T> List<T> list(IntFunction<T> element) {
            List<T> list = new ArrayList<>();
            for (int n = random.nextInt(4); n > 0; n--) {
                list.add(element.apply(n));
            }
            return list;
        }

        private <T> T orNull(java.util.function.Supplier<T> value) {
            return random.nextInt(6) == 0 ? null : value.get();
        }
    }

    @Test
    void randomValuesComeBack() {
        System.out.println("random records, seed " + SEED);
        Chance chance = new Chance(new Random(SEED));
        for (int round = 0; round < 1_000; round++) {
            Everything value = chance.everything();
            byte[] bytes = EVERYTHING.encode(value);
            Everything read = EVERYTHING.decode(bytes);
            if (!read.equals(value) || !Arrays.equals(EVERYTHING.encode(read), bytes)) {
                throw new AssertionError("round " + round + ": " + value + " came back as " + read);
            }
        }
    }

    /** A value or the one exception, for a little memory. */
    @Test
    void damagedBytesAreRefused() {
        Mutations mutations = new Mutations("records", SEED);
        Chance chance = new Chance(mutations.random());
        for (int sample = 0; sample < 40; sample++) {
            mutations.read(EVERYTHING.encode(chance.everything()), 100, 256 << 10, bytes -> {
                try {
                    return EVERYTHING.decode(bytes) != null;
                } catch (IllegalArgumentException e) {
                    return false;
                }
            });
        }
    }

    /** What logs and snapshots hold. A test that fails here means that they cannot be read any more. */
    @Test
    void theBytesNeverChange() {
        Everything value = new Everything(
                new Primitives((byte) -1, (short) 300, -70_000, 1L << 40, 'a', true, 1.5f, -0.1),
                new Boxes((byte) 1, null, 3, null, 'b', false, null, 2d),
                new Values(
                        "5 €",
                        new BigDecimal("-12.50"),
                        BigInteger.TWO.pow(70),
                        Instant.parse("2026-12-23T10:00:00.5Z"),
                        Duration.ofMillis(-1),
                        LocalDate.of(1969, 12, 31),
                        new UUID(1, 2),
                        Unit.BOX),
                Arrays.asList(new LinkedHashSet<>(List.of(300, 2, 1)), null),
                Collections.singletonMap(null, List.of("x", "")),
                Optional.of("note"),
                new Shape.Group(List.of(Shape.Fixed.NONE, new Shape.Circle(0)), Map.of(), Optional.empty()));
        assertThat(HexFormat.of().formatHex(EVERYTHING.encode(value)))
                .isEqualTo("080901d804dfc508808080808040c201023ff8000000000000bfb999999999999a"
                        + "0901020001060001c401010000014000000000000000"
                        + "09063520e282ac03fb1e040a40000000000000000001c0eedcb20d8094ebdc030101809fdcb807010101"
                        + "0000000000000001000000000000000204424f58"
                        + "03040102010401d8040002000302780102056e6f7465"
                        + "0647726f75700203064669786564054e4f4e4507436972636c6501");
        assertThat(EVERYTHING.decode(EVERYTHING.encode(value))).isEqualTo(value);
    }

    record Bytes(byte[] bytes) {}

    @Test
    void bytesAreCopied() {
        Codec<Bytes> codec = Codec.records(Bytes.class);
        byte[] encoded = codec.encode(new Bytes(new byte[] {1, 2}));
        byte[] decoded = codec.decode(encoded).bytes();
        encoded[encoded.length - 1] = 9;
        assertThat(decoded).containsExactly(1, 2);
    }

    record Tags(Set<String> set, Map<String, Integer> map) {}

    @Test
    void equalValuesHaveEqualBytes() {
        Codec<Tags> codec = Codec.records(Tags.class);
        List<String> names = new ArrayList<>(List.of("c", "aa", "b", "", "é"));
        byte[] first = null;
        for (int round = 0; round < 5; round++) {
            Collections.rotate(names, 1);
            Map<String, Integer> map = new LinkedHashMap<>();
            names.forEach(name -> map.put(name, name.length()));
            byte[] bytes = codec.encode(new Tags(new LinkedHashSet<>(names), map));
            assertThat(bytes).isEqualTo(first == null ? bytes : first);
            first = bytes;
        }
        record Number(double value) {}
        Codec<Number> numbers = Codec.records(Number.class);
        assertThat(numbers.encode(new Number(Double.longBitsToDouble(0x7ff8_0000_0000_0001L))))
                .isEqualTo(numbers.encode(new Number(Double.NaN)));
    }

    /** The types of an application, in two versions. */
    interface First {
        sealed interface Command {}

        record Ship(String item, int count) implements Command {}

        enum Mode implements Command {
            OPEN
        }
    }

    interface Second {
        sealed interface Command {}

        sealed interface Outgoing extends Command {}

        enum Mode implements Command {
            CLOSED,
            OPEN
        }

        record Ship(String item, long amount, boolean express, String note, List<String> tags, Optional<Mode> mode)
                implements Outgoing {}

        record Receive(String item) implements Command {}
    }

    private static final Codec<First.Command> FIRST = Codec.records(First.Command.class);
    private static final Codec<Second.Command> SECOND = Codec.records(Second.Command.class);

    @Test
    void laterVersionsReadTheBytesOfEarlierOnes() {
        Second.Ship ship = new Second.Ship("nut", 7, false, null, List.of(), Optional.empty());
        assertThat(SECOND.decode(FIRST.encode(new First.Ship("nut", 7)))).isEqualTo(ship);
        assertThat(SECOND.decode(FIRST.encode(First.Mode.OPEN))).isEqualTo(Second.Mode.OPEN);
    }

    @Test
    void earlierVersionsReadWhatUsesNothingNew() {
        Second.Ship ship = new Second.Ship("nut", 7, false, null, List.of(), Optional.empty());
        assertThat(FIRST.decode(SECOND.encode(ship))).isEqualTo(new First.Ship("nut", 7));
    }

    @Test
    void earlierVersionsAskForAnUpdate() {
        refuses(
                FIRST,
                SECOND.encode(new Second.Ship("nut", 7, true, null, List.of(), Optional.empty())),
                "Ship: the bytes have 3 components, and this version knows 2: update this node");
        refuses(
                FIRST,
                SECOND.encode(new Second.Ship("nut", 1L << 32, false, null, List.of(), Optional.empty())),
                "Ship.count: 4294967296 must be from -2147483648 to 2147483647: update this node");
        refuses(FIRST, SECOND.encode(new Second.Receive("nut")), "Command: there is no type Receive: update this node");
        refuses(FIRST, SECOND.encode(Second.Mode.CLOSED), "Mode: there is no constant CLOSED: update this node");
        byte[] ship = FIRST.encode(new First.Ship("nut", 7));
        byte[] nullShip = Arrays.copyOf(ship, new String(ship, StandardCharsets.ISO_8859_1).indexOf("Ship") + 5);
        nullShip[nullShip.length - 1] = 0;
        refuses(FIRST, nullShip, "corrupt encoding: the type Ship is followed by null");
        refuses(FIRST, new byte[] {0}, "Command: its format is not known here: update this node");
    }

    private static void refuses(Codec<?> codec, byte[] bytes, String text) {
        assertThatThrownBy(() -> codec.decode(bytes))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(text);
    }

    record Positive(int value) {
        Positive {
            if (value < 0) {
                throw new IllegalStateException("value: " + value + " must not be negative");
            }
        }
    }

    record Loose(int value) {}

    record Node(List<Node> next) {}

    private static Node chain(int length) {
        Node node = new Node(List.of());
        for (int i = 1; i < length; i++) {
            node = new Node(List.of(node));
        }
        return node;
    }

    @Test
    void valuesThatCannotBeAreRefused() {
        refuses(
                Codec.records(Positive.class),
                Codec.records(Loose.class).encode(new Loose(-1)),
                "Positive: its constructor rejected the decoded values: java.lang.IllegalStateException: value: -1");
        assertThatThrownBy(() -> Codec.records(Tags.class).encode(new Tags(Set.of("\ud800"), null)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("Tags.set: text: it has an unpaired surrogate");
        Codec<Node> nodes = Codec.records(Node.class);
        assertThat(nodes.decode(nodes.encode(chain(100)))).isEqualTo(chain(100));
        assertThatThrownBy(() -> nodes.encode(chain(101)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("more than 100 records are nested");
        byte[] deep = new byte[500];
        Arrays.fill(deep, (byte) 2);
        refuses(nodes, deep, "more than 100 records are nested");
    }

    record Dated(Date date) {}

    record Raw(@SuppressWarnings("rawtypes") List list) {}

    record Generic<T>(T value) {}

    record Outer(Map<String, Dated> dates) {}

    sealed interface Open {
        final class Other implements Open {}
    }

    sealed interface Twins {
        interface Left {
            record Twin() implements Twins {}
        }

        interface Right {
            record Twin() implements Twins {}
        }
    }

    @Test
    void typesThatCannotBeAreRefusedAtOnce() {
        refused(Dated.class, "Dated.date: java.util.Date cannot be encoded; use a primitive type");
        refused(Outer.class, "Dated.date: java.util.Date cannot be encoded");
        refused(Raw.class, "Raw.list: java.util.List cannot be encoded");
        refused(Generic.class, "Generic.value: T cannot be encoded");
        refused(
                Open.class,
                "Open: it permits dev.coracle.internal.foundation.records.RecordCodecTest$Open$Other, which must be a record");
        refused(Twins.class, "Twins: it permits two types with the name Twin");
        refused(String.class, "java.lang.String: it must be a record or a sealed interface");
    }

    private static void refused(Class<?> type, String text) {
        assertThatThrownBy(() -> Codec.records(type))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(text);
    }

    @Test
    void smallCodecs() {
        assertThat(Codec.int32().decode(Codec.int32().encode(-5))).isEqualTo(-5);
        refuses(Codec.int32(), new byte[3], "number: 3 bytes, must be 4");

        Codec<Unit> units = Codec.enums(Unit.class);
        assertThat(units.encode(Unit.BOX)).asString().isEqualTo("BOX");
        assertThat(units.decode(units.encode(Unit.BOX))).isEqualTo(Unit.BOX);
        refuses(units, new byte[] {'X'}, "Unit: there is no constant X: update this node");

        Codec<String> nullable = Codec.nullable(Codec.utf8());
        for (String text : new String[] {null, "", "a"}) {
            assertThat(nullable.decode(nullable.encode(text))).isEqualTo(text);
        }
        refuses(nullable, new byte[] {2}, "nullable: its first byte 2 must be 1");

        Codec<List<Shape>> list = Codec.list(SHAPES);
        List<Shape> shapes = List.of(Shape.Fixed.NONE, new Shape.Circle(1));
        assertThat(list.decode(list.encode(shapes))).isEqualTo(shapes);
        assertThat(list.decode(list.encode(List.of()))).isEmpty();
        refuses(list, new byte[] {0}, "null is not allowed");
        refuses(list, new byte[] {9}, "a size of 8 does not fit the 0 remaining bytes");

        Codec<Integer> own = Codec.of(value -> new byte[value], bytes -> (int) bytes[0]);
        assertThat(own.decode(own.encode(3))).isZero();
        refuses(own, new byte[0], "0 bytes cannot be decoded: java.lang.ArrayIndexOutOfBoundsException");
        assertThatThrownBy(() -> SHAPES.encode(null)).isInstanceOf(NullPointerException.class);
        assertThat(Objects.toString(SHAPES.decode(SHAPES.encode(new Shape.Circle(2)))))
                .isEqualTo("Circle[radius=2]");
    }
}
