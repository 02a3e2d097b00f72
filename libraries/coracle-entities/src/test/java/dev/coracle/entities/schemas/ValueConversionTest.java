package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.internal.conversion.DeclaredSchemaChanges;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.internal.foundation.records.GenericTypeValueCodec;
import dev.coracle.testsupport.Mutations;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** Converts single values between two versions of a record, in both directions. */
class ValueConversionTest {
    private static final DeclaredSchemaChanges NONE = DeclaredSchemaChanges.NONE;

    private record Version(Class<?> type, DeclaredSchemaChanges declarations) {
        ValueSchema schema() {
            return ValueSchema.decode(ValueSchema.of(declarations.typeOf(type)).bytes);
        }

        SchemaToSchemaValueConverter from(Version writer) {
            return new SchemaToSchemaValueConverter(
                    writer.schema().type,
                    schema().type,
                    SchemaToSchemaValueConverter.Mode.STRICT,
                    declarations.resolveMigrations());
        }

        Object read(Version writer, Object value) {
            return new GenericTypeValueCodec(type)
                    .decode(from(writer)
                            .convert(new GenericTypeValueCodec(writer.type).encode(value), writer.schema(), schema()));
        }
    }

    private static Version plain(Class<?> type) {
        return new Version(type, NONE);
    }

    @SuppressWarnings("unchecked")
    private static <O> DeclaredSchemaChanges migrating(
            DeclaredSchemaChanges before, Class<O> source, Class<?> target, Function<O, ?> function) {
        return before.migration(new DeclaredSchemaChanges.Migration(source, target, (Function<Object, ?>) function));
    }

    record Photo(byte[] image) {}

    record NewPhoto(byte[] thumbnail, byte[] image) {}

    @Test
    void byteArraysAreMovedAndAdded() {
        NewPhoto read = (NewPhoto) plain(NewPhoto.class).read(plain(Photo.class), new Photo(new byte[] {7}));
        assertThat(read.image()).containsExactly(7);
        assertThat(read.thumbnail()).isNull();
    }

    record Prices(Map<BigDecimal, Long> counts) {}

    record SortedPrices(SortedMap<BigDecimal, Long> counts) {}

    @Test
    void aMapThatBecomesSortedFailsIfTwoKeysCompareAsEqual() {
        Version sorted = plain(SortedPrices.class);
        Prices distinct = new Prices(Map.of(new BigDecimal("1.5"), 5L, new BigDecimal("1.25"), 7L));
        assertThat(((SortedPrices) sorted.read(plain(Prices.class), distinct)).counts())
                .isEqualTo(distinct.counts());
        Prices equal = new Prices(Map.of(new BigDecimal("1.5"), 5L, new BigDecimal("1.50"), 7L));
        assertThatThrownBy(() -> sorted.read(plain(Prices.class), equal))
                .hasMessageContaining("two keys of SortedPrices.counts");
    }

    record Payment(long id, long cents) {}

    record Amount(long cents) {}

    record Payments(Set<Payment> paid, Set<Long> days) {}

    record Amounts(Set<Amount> paid, Set<String> days) {}

    @Test
    void recordsOfASetThatBecomeEqualFailTheValueAndOtherElementsAreMerged() {
        Version amounts = new Version(
                Amounts.class,
                migrating(
                        migrating(NONE, Payment.class, Amount.class, old -> new Amount(old.cents)),
                        Long.class,
                        String.class,
                        day -> day < 6 ? "weekday" : "weekend"));
        Payments distinct = new Payments(Set.of(new Payment(1, 500), new Payment(2, 700)), Set.of(1L, 2L));
        assertThat(amounts.read(plain(Payments.class), distinct))
                .isEqualTo(new Amounts(Set.of(new Amount(500), new Amount(700)), Set.of("weekday")));
        Payments equal = new Payments(Set.of(new Payment(1, 500), new Payment(2, 500)), Set.of());
        assertThatThrownBy(() -> amounts.read(plain(Payments.class), equal))
                .hasMessageContaining("two elements of Amounts.paid become equal");
    }

    record Item(int count, float weight, String name) {}

    record Order(long id, Item first, Map<String, Item> items, Set<Short> sizes, String note, int total) {}

    record NewItem(boolean isGift, String name, double weight, Long count) {}

    record NewOrder(
            Optional<String> note,
            Instant paid,
            Map<String, NewItem> items,
            BigInteger total,
            Set<Integer> sizes,
            List<String> tags,
            NewItem first,
            long id) {}

    private static final Order ORDER = new Order(
            7, new Item(1, 1.5f, "a"), Map.of("b", new Item(0, 0, null)), Set.of((short) 300, (short) -1), "n", 9);

    @Test
    void fieldsAreAddedReorderedWidenedBoxedAndWrappedWithoutADeclaration() {
        Version older = plain(Order.class);
        Version newer = plain(NewOrder.class);
        NewOrder converted = new NewOrder(
                Optional.of("n"),
                null,
                Map.of("b", new NewItem(false, null, 0, 0L)),
                BigInteger.valueOf(9),
                Set.of(300, -1),
                List.of(),
                new NewItem(false, "a", 1.5, 1L),
                7);
        assertThat(newer.from(older).problems).isEmpty();
        assertThat(newer.from(older).isPositional()).isFalse();
        assertThat(newer.read(older, ORDER)).isEqualTo(converted);
        assertThat(older.from(newer).problems).isNotEmpty();
        assertThat(older.read(newer, converted)).isEqualTo(ORDER);
    }

    @Test
    void anOlderVersionRefusesEachValueThatItWouldTruncate() {
        for (NewItem item : List.of(
                new NewItem(true, "a", 1, 1L),
                new NewItem(false, "a", 0.1, 1L),
                new NewItem(false, "a", 1, 1L << 40),
                new NewItem(false, "a", 1, null))) {
            assertThatThrownBy(() -> plain(Item.class).read(plain(NewItem.class), item))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    record Delay(long delay) {}

    record InSeconds(long seconds) {}

    record InMillis(long millis) {}

    @Test
    void aVersionFromBeforeARenameDoesNotTakeALaterMigrationForAnotherRename() {
        Version millis = new Version(
                InMillis.class,
                migrating(
                        NONE.renamedField(InSeconds.class, "delay", "seconds"),
                        InSeconds.class,
                        InMillis.class,
                        old -> new InMillis(old.seconds * 1000)));
        assertThat(millis.read(plain(Delay.class), new Delay(1))).isEqualTo(new InMillis(1000));
        assertThatThrownBy(() -> plain(Delay.class).read(millis, new InMillis(1000)))
                .hasMessageContaining("was migrated by a newer version");
        assertThat(plain(InMillis.class).read(millis, new InMillis(1000))).isEqualTo(new InMillis(1000));
    }

    record Contact(String name, String fax) {}

    record Login(String name, String password) {}

    record Moved(String phone, String name) {}

    @Test
    void aFieldInTheSamePlaceIsARenameUnlessTheOldOneIsDropped() {
        Version contact = plain(Contact.class);
        assertThat(plain(Login.class).read(contact, new Contact("Ann", "555"))).isEqualTo(new Login("Ann", "555"));
        assertThat(plain(Login.class).from(contact).assumedRenames).containsOnlyKeys("Contact.fax");

        Version dropping = new Version(Login.class, NONE.droppedField(Login.class, "fax"));
        assertThat(dropping.read(contact, new Contact("Ann", "555"))).isEqualTo(new Login("Ann", null));
        assertThat(dropping.from(contact).assumedRenames).isEmpty();
        assertThatThrownBy(() -> contact.read(dropping, new Login("Ann", "secret")))
                .hasMessageContaining("Contact.password has a value");
    }

    @Test
    void aDeclaredRenameWorksInBothDirections() {
        Version contact = plain(Contact.class);
        assertThat(plain(Moved.class).from(contact).problems)
                .singleElement()
                .asString()
                .contains("Moved.fax was removed", ".droppedField(Moved.class, \"fax\")", ".renamedField(Moved.class");
        Version renamed = new Version(Moved.class, NONE.renamedField(Moved.class, "fax", "phone"));
        assertThat(renamed.read(contact, new Contact("Ann", "555"))).isEqualTo(new Moved("555", "Ann"));
        assertThat(contact.read(renamed, new Moved("555", "Ann"))).isEqualTo(new Contact("Ann", "555"));
    }

    interface One {
        enum Color {
            RED,
            GREY
        }

        sealed interface Shape {}

        record Dot(Color color) implements Shape {}

        record Group(List<Shape> parts) implements Shape {}
    }

    interface Two {
        enum Color {
            BLUE,
            GRAY,
            RED
        }

        sealed interface Shape {}

        record Point(int size, Color color) implements Shape {}

        record Group(List<Shape> parts) implements Shape {}
    }

    @Test
    void constantsAndPermittedClassesAreRenamedInRecursiveTypes() {
        Version one = plain(One.Shape.class);
        Version two = new Version(
                Two.Shape.class,
                NONE.renamedClass(Two.Point.class, "Dot").renamedField(Two.Color.class, "GREY", "GRAY"));
        Object before = new One.Group(List.of(new One.Group(List.of(new One.Dot(One.Color.GREY)))));
        Object after = new Two.Group(List.of(new Two.Group(List.of(new Two.Point(0, Two.Color.GRAY)))));
        assertThat(two.read(one, before)).isEqualTo(after);
        assertThat(one.read(two, after)).isEqualTo(before);
        assertThatThrownBy(() -> one.read(two, new Two.Point(0, Two.Color.BLUE)))
                .hasMessageContaining("no BLUE");
        assertThat(plain(Two.Shape.class).from(one).problems)
                .singleElement()
                .asString()
                .contains(".renamedClass(NewName.class, \"Dot\")");
    }

    record Cents(long cents) {}

    record Euros(long euros) {}

    record Exact(BigDecimal euros, String currency) {}

    record Tiered(long cents, String tier) {}

    @Test
    void aMigrationAppliesOnlyToTheValuesOfItsSource() {
        Version cents = plain(Cents.class);
        Version euros =
                new Version(Euros.class, migrating(NONE, Cents.class, Euros.class, old -> new Euros(old.cents / 100)));
        DeclaredSchemaChanges both = migrating(
                migrating(NONE, Cents.class, Exact.class, old -> new Exact(BigDecimal.valueOf(old.cents, 2), "EUR")),
                Euros.class,
                Exact.class,
                old -> new Exact(BigDecimal.valueOf(old.euros), "EUR"));
        Version exact = new Version(Exact.class, both);
        assertThat(euros.read(cents, new Cents(500))).isEqualTo(new Euros(5));
        assertThat(exact.read(cents, new Cents(550))).isEqualTo(new Exact(new BigDecimal("5.50"), "EUR"));
        assertThat(exact.read(euros, new Euros(5))).isEqualTo(new Exact(new BigDecimal("5"), "EUR"));
        assertThat(plain(Euros.class).read(euros, new Euros(5))).isEqualTo(new Euros(5));
        assertThatThrownBy(() -> cents.read(euros, new Euros(5))).hasMessageContaining("migrated by a newer version");

        Version tiered = new Version(
                Tiered.class, migrating(NONE, Cents.class, Tiered.class, old -> new Tiered(old.cents, "basic")));
        assertThat(tiered.read(cents, new Cents(1))).isEqualTo(new Tiered(1, "basic"));
        assertThat(tiered.read(tiered, new Tiered(1, null))).isEqualTo(new Tiered(1, null));
    }

    record WithFee(long amount, long fee) {}

    record Total(long amount) {}

    record SmallTotal(int amount) {}

    record NotedTotal(int amount, String note) {}

    @Test
    void aValueThatHasPassedTwoFunctionsDoesNotStartAgainAtTheFirst() {
        DeclaredSchemaChanges first =
                migrating(NONE, WithFee.class, Total.class, old -> new Total(old.amount + old.fee));
        Version writer = new Version(
                SmallTotal.class,
                migrating(first, Total.class, SmallTotal.class, old -> new SmallTotal((int) (old.amount / 100))));
        Version reader = new Version(
                NotedTotal.class,
                migrating(first, Total.class, NotedTotal.class, old -> new NotedTotal((int) (old.amount / 100), null)));
        assertThat(reader.read(writer, new SmallTotal(5))).isEqualTo(new NotedTotal(5, null));
    }

    @Test
    void aDeclarationThatCannotWorkIsRefused() {
        assertThatThrownBy(() -> NONE.droppedField(Contact.class, "fax")).hasMessageContaining("still in Contact");
        assertThatThrownBy(() -> NONE.renamedField(Contact.class, "x", "y")).hasMessageContaining("[name, fax]");
        assertThatThrownBy(() -> migrating(NONE, Cents.class, Cents.class, old -> old))
                .hasMessageContaining("the same fields");
    }

    @Test
    void aCorruptSchemaOrValueIsRejected() {
        ValueSchema writer = plain(Order.class).schema();
        ValueSchema reader = plain(NewOrder.class).schema();
        byte[] value = new GenericTypeValueCodec(Order.class).encode(ORDER);
        assertThat(writer.shape).isEqualTo(new GenericTypeValueCodec(Order.class).shape());
        assertThat(writer.values.encode(writer.values.decode(value))).isEqualTo(value);
        Mutations mutations = new Mutations("schemas", 1);
        mutations.read(Arrays.copyOfRange(writer.bytes, 5, writer.bytes.length), 1000, 4 << 20, body -> {
            CRC32C checksum = new CRC32C();
            checksum.update(body);
            byte[] schema = ByteBuffer.allocate(5 + body.length)
                    .put((byte) 1)
                    .putInt((int) checksum.getValue())
                    .put(body)
                    .array();
            return converts(schema, value, reader);
        });
        mutations.read(value, 500, 4 << 20, bytes -> converts(writer.bytes, bytes, reader));
    }

    private static boolean converts(byte[] schema, byte[] value, ValueSchema reader) {
        try {
            ValueSchema writer = ValueSchema.decode(schema);
            return new SchemaToSchemaValueConverter(
                                    writer.type, reader.type, SchemaToSchemaValueConverter.Mode.LENIENT, List.of())
                            .convert(value, writer, reader)
                    != null;
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }
}
