package dev.coracle.internal.foundation.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import org.junit.jupiter.api.Test;

class SchemaCompatibilityCheckerTest {
    record Order(String item, int count) {}

    record Discounted(String item, int discount, int count) {}

    private static List<String> changes(Codec<?> before, Codec<?> after) {
        return SchemaCompatibilityChecker.forbidden(
                        CodecSchema.of(Codec.utf8(), before, null), CodecSchema.of(Codec.utf8(), after, null))
                .stream()
                .map(SchemaCompatibilityChecker.Change::text)
                .toList();
    }

    private static List<String> changes(Class<?> before, Class<?> after) {
        return changes(Codec.records(before), Codec.records(after));
    }

    @Test
    void allowedChangesAndTheirRollbacksPass() {
        record Old(short a, float b, List<Integer> c, Set<String> d, Old next, RecordCodecTest.First.Command e) {}
        record New(
                int a,
                double b,
                List<Long> c,
                SortedSet<String> d,
                New next,
                RecordCodecTest.Second.Command e,
                int f) {}
        // Only the rename in the nested command needs to be accepted.
        assertThat(changes(Old.class, New.class)).containsExactly("Ship.amount is in the place of count");
        assertThat(changes(New.class, Old.class)).containsExactly("Ship.count is in the place of amount");
    }

    private static SchemaChanges between(Class<?> writer, Class<?> reader) {
        return SchemaChanges.of(
                CodecSchema.of("values", Codec.records(writer)), CodecSchema.of("values", Codec.records(reader)));
    }

    /** The ID is fixed, because files and settings contain it. */
    @Test
    void onlyARenameHasTheSameIdInBothDirections() {
        record Renamed(String item, int amount) {}
        assertThat(between(Order.class, Renamed.class).ids())
                .isEqualTo(between(Renamed.class, Order.class).ids())
                .containsExactly("shape-4511e7d0");

        Set<String> forward = between(Order.class, Discounted.class).ids();
        assertThat(between(Order.class, Discounted.class).without(forward).list())
                .isEmpty();
        assertThat(between(Discounted.class, Order.class).without(forward).list())
                .hasSize(1);
    }

    @Test
    void movedComponentsAreFoundAtAnyDepth() {
        record Box<T>(Map<String, Optional<T>> content) {}
        record Old(Box<Order> box) {}
        record New(Box<Discounted> box) {}
        String moved = "Discounted.count moved from position 2 to 3";
        assertThat(changes(Old.class, New.class)).containsExactly(moved);
        assertThat(changes(New.class, Old.class)).containsExactly("Order.count moved from position 3 to 2");
        assertThat(changes(
                        Codec.nullable(Codec.list(Codec.records(Order.class))),
                        Codec.nullable(Codec.list(Codec.records(Discounted.class)))))
                .containsExactly(moved);
    }

    @Test
    void incompatibleTypesAreFound() {
        record Boxed(String item, Integer count) {}
        record Replaced(String item, boolean urgent) {}
        assertThat(changes(Order.class, Boxed.class)).containsExactly("Boxed.count changed from int to Integer");
        assertThat(changes(Order.class, Replaced.class)).containsExactly("Replaced.urgent changed from int to boolean");
        Codec<Order> orders = Codec.records(Order.class);
        assertThat(changes(orders, Codec.nullable(orders)))
                .containsExactly("results changed from record Order to Codec.nullable");
        assertThat(changes(orders, Codec.bytes())).isEmpty();
    }

    sealed interface Before {
        record Transfer(String from, String to) implements Before {}

        record Cancel() implements Before {}

        enum Mode implements Before {
            OPEN
        }
    }

    sealed interface After {
        record Transfer(String to, String from) implements After {}

        record Abort() implements After {}

        enum Mode implements After {
            OPENED
        }
    }

    @Test
    void permittedTypesAndConstantsAreMatchedByName() {
        assertThat(changes(Before.class, After.class))
                .containsExactly(
                        "results: sealed interface After has [Abort] in place of [Cancel]",
                        "Mode: enum Mode has [OPENED] in place of [OPEN]",
                        "Transfer.to moved from position 2 to 1",
                        "Transfer.from moved from position 1 to 2");
    }
}
