package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.testsupport.Mutations;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.Currency;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Times, arrays, sorted collections and generic records. */
@Tag("jdk")
class FurtherTypesTest {
    record Times(
            LocalTime a,
            LocalDateTime b,
            OffsetTime c,
            OffsetDateTime d,
            ZonedDateTime e,
            ZoneId f,
            ZoneOffset g,
            Year h,
            YearMonth i,
            MonthDay j,
            Period k) {}

    record Rows<T>(int[][] numbers, T[] values, String... names) {}

    record Page<T>(List<T> items, Page<T> next) {}

    sealed interface Either<L, R> {
        record Left<A, B>(A value) implements Either<A, B> {}

        record Right<B, A>(B value) implements Either<A, B> {}
    }

    record Sorted(NavigableSet<Integer> set, SortedMap<String, Currency> map) {}

    record All(Times times, Sorted sorted, Page<URI> links, Page<Either<String, Long>> choices, Rows<Byte> rows) {}

    private static final Codec<All> CODEC = Codec.records(All.class);
    private static final All VALUE = new All(
            new Times(
                    LocalTime.MAX,
                    LocalDateTime.MIN,
                    OffsetTime.parse("10:15-03:30"),
                    OffsetDateTime.MAX,
                    // The second 02:30 of that night.
                    ZonedDateTime.parse("2020-10-25T02:30+01:00[Europe/Berlin]"),
                    ZoneId.of("UTC"),
                    ZoneOffset.ofHours(2),
                    Year.of(-10_000),
                    YearMonth.of(12_345, 6),
                    MonthDay.of(2, 29),
                    Period.of(1, -14, 40)),
            new Sorted(
                    new TreeSet<>(List.of(1, -5, 300)),
                    new TreeMap<>(Map.of("b", Currency.getInstance("EUR"), "aa", Currency.getInstance("JPY")))),
            new Page<>(List.of(URI.create("urn:a%20b#ä")), new Page<>(List.of(), null)),
            new Page<>(List.of(new Either.Left<>("x"), new Either.Right<>(7L)), null),
            new Rows<>(new int[][] {{1, -1}, {}, null}, new Byte[] {3, null}, "a", "b"));

    private static byte[] fixture(String name) throws IOException {
        try (InputStream in = FurtherTypesTest.class.getResourceAsStream("/" + name)) {
            return in.readAllBytes();
        }
    }

    @Test
    void theBytesNeverChange() throws IOException {
        assertThat(CODEC.encode(VALUE)).isEqualTo(fixture("records-further-types"));
        All read = CODEC.decode(fixture("records-further-types"));
        assertThat(read).usingRecursiveComparison().isEqualTo(VALUE);
        assertThat(read.sorted().set()).containsExactly(-5, 1, 300);
        assertThat(read.sorted().map().keySet()).containsExactly("aa", "b");
    }

    private static CodecSchema shape() {
        return CodecSchema.of(
                CODEC,
                Codec.nullable(Codec.list(Codec.records(RecordCodecTest.Everything.class))),
                Codec.records(RecordCodecTest.Bytes.class));
    }

    @Test
    void theStoredShapeNeverChanges() throws IOException {
        assertThat(CodecSchema.decode(fixture("shape-1"))).isEqualTo(shape());
        assertThat(shape().encode()).isEqualTo(fixture("shape-1"));
    }

    @Test
    void damagedBytesAreRefused() {
        fuzz(CODEC.encode(VALUE), CODEC::decode);
        CodecSchema shape = shape();
        fuzz(shape.encode(), CodecSchema::decode);
        // Behind the checksum.
        Codec<CodecSchema> shapes = Codec.records(CodecSchema.class);
        fuzz(shapes.encode(shape), bytes -> SchemaCompatibilityChecker.forbidden(shapes.decode(bytes), shape));
    }

    private static void fuzz(byte[] valid, Function<byte[], Object> reader) {
        new Mutations("further types", 20_261_225).read(valid, 500, 1 << 20, bytes -> {
            try {
                return reader.apply(bytes) != null;
            } catch (IllegalArgumentException e) {
                return false;
            }
        });
    }

    sealed interface Query<T> {
        record Named<T>(String name) implements Query<T> {}

        record First<T>(Query<List<T>> of) implements Query<T> {}
    }

    @Test
    void unusedTypeArgumentsMayBeAnything() {
        record Ask(Query<Thread> query) {}
        Ask ask = new Ask(new Query.First<>(new Query.Named<>("x")));
        Codec<Ask> codec = Codec.records(Ask.class);
        assertThat(codec.decode(codec.encode(ask))).isEqualTo(ask);
    }

    @Test
    void refusesTypesAndValuesThatCouldNotBeDecoded() {
        record Nest<T>(T value, Nest<List<T>> next) {}
        record Endless(Nest<String> nest) {}
        record Unordered(SortedSet<Currency> set) {}
        record Unknown(Page<?> page) {}
        assertThatThrownBy(() -> Codec.records(Endless.class)).hasMessageContaining("must not contain itself");
        assertThatThrownBy(() -> Codec.records(Unordered.class))
                .hasMessageStartingWith("Unordered.set: java.util.Currency must be Comparable");
        assertThatThrownBy(() -> Codec.records(Unknown.class)).hasMessageStartingWith("Page.items: java.lang.Object");
        assertThatThrownBy(() ->
                        Codec.records(Sorted.class).encode(new Sorted(null, new TreeMap<>(Comparator.reverseOrder()))))
                .hasMessageStartingWith("Sorted.map: its comparator cannot be encoded");
    }
}
