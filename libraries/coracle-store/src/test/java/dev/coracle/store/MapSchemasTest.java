package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.testsupport.Await;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Maps that are used with several versions of a record. */
@Tag("slow")
class MapSchemasTest {
    @RegisterExtension
    static final OneMember CLUSTER = new OneMember();

    record Price(long cents, long tax) {}

    record Inserted(long discount, long cents, long tax) {}

    record Discounted(long cents, long tax, long discount) {}

    record Shipped(long cents, long tax, long shipping) {}

    record Renamed(long net, long tax) {}

    private static final Price PRICE = new Price(1000, 190);

    private static <V> StoreMap<V> map(String name, Class<V> type) {
        return CLUSTER.client().map(name, Codec.records(type));
    }

    private static String refusedFor(String change, ThrowingCallable action) {
        String message =
                assertThatThrownBy(action).hasMessageContaining(change).actual().getMessage();
        return message.substring(message.lastIndexOf("shape-"));
    }

    @Test
    void everyReadAndWriteWithMovedFieldsIsRefused() {
        map("moved", Price.class).put("rope", PRICE);
        StoreMap<Inserted> map = map("moved", Inserted.class);
        Inserted value = new Inserted(1, 2, 3);
        List<ThrowingCallable> calls = List.of(
                () -> map.get("rope"),
                () -> map.getAsync("rope").join(),
                map::toMap,
                () -> map.toMapAsync().join(),
                () -> map.put("nail", value),
                () -> map.putAsync("nail", value).join(),
                () -> map.putIfAbsent("nail", value),
                () -> map.replace("rope", value, value),
                () -> map.compute("nail", absent -> Optional.of(value)),
                () -> map.computeAsync("rope", old -> old).join(),
                () -> map.watch(new Changes<>()).ended().join());
        calls.forEach(call -> refusedFor("Inserted.cents moved from position 1 to 2", call));
        assertThatThrownBy(map::toMap).isInstanceOf(StoreException.class);
        assertThat(map.size()).isEqualTo(1);
        assertThat(map("moved", Price.class).toMap()).isEqualTo(Map.of("rope", PRICE));
    }

    @Test
    void onlyTheFirstWriteRecordsTheSchemaOutsideTheMap() {
        StoreMap<Price> map = map("first", Price.class);
        assertThat(map("first", Inserted.class).get("rope")).isEmpty();
        assertThat(CLUSTER.entries("coracle:map-schema:first")).isEmpty();

        IntStream.range(0, 50)
                .mapToObj(i -> map.putAsync("key" + i, PRICE))
                .toList()
                .forEach(CompletableFuture::join);
        CLUSTER.member().map("first", Codec.records(Price.class)).put("key0", PRICE);
        assertThat(CLUSTER.entries("map:first/")).hasSize(50);
        assertThat(CLUSTER.entries("coracle:map-schema:first"))
                .singleElement()
                .extracting(KeyValue::version)
                .isEqualTo(1L);
        refusedFor("moved", () -> map("first", Inserted.class).get("key0"));
    }

    @Test
    void aMapWithoutASchemaRefusesNothingUntilAWriteRecordsOne() {
        Codec<Price> prices = Codec.records(Price.class);
        CLUSTER.client().map("older", Codec.of(prices::encode, prices::decode)).put("rope", PRICE);
        assertThat(map("older", Renamed.class).get("rope")).contains(new Renamed(1000, 190));
        assertThat(CLUSTER.entries("coracle:map-schema:older")).isEmpty();

        map("older", Price.class).put("nail", PRICE);
        refusedFor("in the place of cents", () -> map("older", Renamed.class).get("nail"));
    }

    sealed interface Both {
        record Item(long cents) implements Both {}

        record Note(String text) implements Both {}
    }

    sealed interface Other {
        record Gift() implements Other {}
    }

    sealed interface Taxed {
        record Item(long cents, long tax) implements Taxed {}
    }

    sealed interface Rebated {
        record Item(long cents, long rebate) implements Rebated {}
    }

    @Test
    void aNewFieldIsRecordedAlthoughTheLastWriterLackedItsSubtype() {
        map("subtypes", Both.class).put("rope", new Both.Item(1000));
        map("subtypes", Other.class).put("nail", new Other.Gift());
        map("subtypes", Taxed.class).put("rope", new Taxed.Item(1000, 190));
        refusedFor(
                "Item.rebate is in the place of",
                () -> map("subtypes", Rebated.class).get("rope"));
    }

    @Test
    void aRollbackWorksButTheAddedPositionStaysTaken() {
        map("added", Price.class).put("rope", PRICE);
        Changes<Shipped> changes = new Changes<>();
        Watch watch = map("added", Shipped.class).watch(changes);
        Await.until(() -> changes.seen.size() == 1);

        map("added", Discounted.class).put("nail", new Discounted(5, 1, 2));
        CLUSTER.member().map("added", Codec.records(Price.class)).put("nut", PRICE);
        assertThat(map("added", Discounted.class).toMap()).hasSize(3);

        refusedFor(
                "Shipped.shipping is in the place of discount",
                () -> watch.ended().join());
        refusedFor(
                "Shipped.shipping is in the place of discount",
                () -> map("added", Shipped.class).get("nail"));
        assertThat(changes.seen).containsExactly(new Shipped(1000, 190, 0));
    }

    @Test
    void anAcceptedRenameHoldsForOldAndNewProcesses() {
        map("renamed", Price.class).put("rope", PRICE);
        String id = refusedFor(
                "Renamed.net is in the place of cents",
                () -> map("renamed", Renamed.class).get("rope"));
        StoreMap<Renamed> accepting = map("renamed", Renamed.class).acceptCodecShape(id);
        assertThat(accepting.get("rope")).contains(new Renamed(1000, 190));
        accepting.put("nail", new Renamed(5, 1));

        assertThat(CLUSTER.member().map("renamed", Codec.records(Price.class)).get("nail"))
                .contains(new Price(5, 1));
        assertThat(map("renamed", Renamed.class).toMap()).hasSize(2);
        refusedFor(
                "moved",
                () -> map("renamed", Inserted.class).acceptCodecShape(id).get("nail"));
    }

    private static final class Changes<V> implements StoreMap.Listener<V> {
        final List<V> seen = new CopyOnWriteArrayList<>();

        @Override
        public void onContent(Map<String, V> content) {
            seen.addAll(content.values());
        }

        @Override
        public void onChange(String key, Optional<V> value) {
            value.ifPresent(seen::add);
        }
    }
}
