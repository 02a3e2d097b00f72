package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.Codec;
import dev.coracle.store.MapSchemasTest.Discounted;
import dev.coracle.store.MapSchemasTest.Inserted;
import dev.coracle.store.MapSchemasTest.Price;
import dev.coracle.store.MapSchemasTest.Renamed;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Maps of records in a store that already has as many permanent schemas as it keeps. */
@Tag("slow")
class TemporaryMapSchemasTest {
    @RegisterExtension
    static final OneMember CLUSTER = new OneMember();

    private static final String SCHEMAS = "coracle:map-schema:";
    private static final Price PRICE = new Price(1000, 190);
    private static final Inserted INSERTED = new Inserted(1, 2, 3);

    private static <V> StoreMap<V> map(String name, Class<V> type) {
        return CLUSTER.client().map(name, Codec.records(type));
    }

    private static void concurrently(int count, IntFunction<CompletableFuture<?>> call) {
        IntStream.range(0, count).mapToObj(call).toList().forEach(CompletableFuture::join);
    }

    private static void empty(String name) {
        assertThat(CLUSTER.client().map(name, Codec.utf8()).remove("rope")).isTrue();
        CLUSTER.awaitKeys(SCHEMAS + name, 0);
    }

    @BeforeAll
    static void onlyTheFirstSchemasOutliveTheirMaps() {
        concurrently(600, i -> map("cart-" + i, Price.class).putAsync("rope", PRICE));
        CLUSTER.awaitKeys(SCHEMAS, 600);
        concurrently(600, i -> map("cart-" + i, Price.class).removeAsync("rope"));
        CLUSTER.awaitKeys(SCHEMAS, 256);
    }

    @Test
    void aSchemaEndsWithTheLastEntryThatExpires() {
        map("expiring/kept", Price.class).put("rope", PRICE);
        map("expiring", Price.class).put("rope", PRICE, Duration.ofMillis(100));
        CLUSTER.awaitKeys(SCHEMAS + "expiring", 1);
        assertThatThrownBy(() -> map("expiring/kept", Inserted.class).get("rope"))
                .hasMessageContaining("moved");
    }

    @Test
    void aRunningProcessRecordsItsSchemaAgain() {
        StoreMap<Price> prices = map("again", Price.class);
        prices.put("rope", PRICE);
        map("again", Discounted.class).put("rope", new Discounted(1, 2, 3));
        empty("again");

        assertThat(prices.putIfAbsent("rope", PRICE)).isTrue();
        assertThat(prices.putIfAbsent("rope", PRICE)).isFalse();
        assertThatThrownBy(() -> map("again", Inserted.class).get("rope")).hasMessageContaining("moved");
    }

    @Test
    void aRunningProcessNoticesThatItsMapHasAnotherSchema() {
        StoreMap<Price> prices = map("reused", Price.class);
        prices.put("rope", PRICE);
        assertThat(prices.get("rope")).contains(PRICE);
        empty("reused");

        map("reused", Inserted.class).put("rope", INSERTED);
        assertThatThrownBy(() -> prices.get("rope")).hasMessageContaining("moved");
        assertThatThrownBy(() -> prices.put("nail", PRICE)).hasMessageContaining("moved");
        assertThat(map("reused", Inserted.class).toMap()).isEqualTo(Map.of("rope", INSERTED));
    }

    @Test
    void aSlowListenerComparesAnEntryWithTheSchemaOfItsTime() {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        List<Inserted> seen = new CopyOnWriteArrayList<>();
        Watch watch = map("slow", Inserted.class).watch(new StoreMap.Listener<>() {
            @Override
            public void onContent(Map<String, Inserted> content) {
                started.complete(true);
                resumed.join();
            }

            @Override
            public void onChange(String key, Optional<Inserted> value) {
                value.ifPresent(seen::add);
            }
        });
        started.join();
        map("slow", Price.class).put("rope", PRICE);
        empty("slow");
        map("slow", Inserted.class).put("rope", INSERTED);
        resumed.complete(true);

        Await.until(() -> watch.ended().isDone() || !seen.isEmpty());
        assertThat(seen).isEmpty();
        assertThatThrownBy(() -> watch.ended().join()).hasMessageContaining("moved");
    }

    @Test
    void aSlowListenerGetsTheContentAgainIfTheSchemaOfItsEntryIsCompacted() {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        List<Object> seen = new CopyOnWriteArrayList<>();
        Keys keys = CLUSTER.client().keys();
        map("compacted", Inserted.class).put("nail", INSERTED);
        try (Watch watch = map("compacted", Inserted.class).watch(new StoreMap.Listener<>() {
            @Override
            public void onContent(Map<String, Inserted> content) {
                seen.add(content);
            }

            @Override
            public void onChange(String key, Optional<Inserted> value) {
                blocked.complete(true);
                resumed.join();
                value.ifPresent(seen::add);
            }
        })) {
            Await.until(() -> !seen.isEmpty());
            // One revision has both events, so that the watch already holds the entry while its listener waits.
            map("prices", Price.class).put("rope", PRICE);
            ByteString schema = CLUSTER.entries(SCHEMAS + "prices").get(0).value();
            ByteString price = ByteString.copyFrom(Codec.records(Price.class).encode(PRICE));
            keys.txn(Op.all(
                            Op.delete(Span.of("map:compacted/nail")),
                            Op.put(ByteString.copyFromUtf8(SCHEMAS + "compacted"), schema),
                            Op.put(ByteString.copyFromUtf8("map:compacted/rope"), price)))
                    .join();
            blocked.join();
            empty("compacted");
            keys.compact(CLUSTER.client().status().revision()).join();
            resumed.complete(true);

            Await.until(() -> watch.ended().isDone() || seen.size() > 1);
            assertThat(seen).containsExactly(Map.of("nail", INSERTED), Map.of());
        }
    }

    @Test
    void theStoredFormIsThatOfTheFixture() throws IOException {
        map("fixture", Price.class).put("rope", PRICE);
        byte[] stored = CLUSTER.entries(SCHEMAS + "fixture").get(0).value().toByteArray();
        try (InputStream fixture = getClass().getResourceAsStream("/temporary-map-schema-1.txt")) {
            assertThat(HexFormat.of().formatHex(stored))
                    .isEqualTo(new String(fixture.readAllBytes(), StandardCharsets.US_ASCII).strip());
        }
    }

    @Test
    void entriesWithoutASchemaStayReadableAfterACompaction() {
        Codec<Price> prices = Codec.records(Price.class);
        CLUSTER.client().map("older", Codec.of(prices::encode, prices::decode)).put("rope", PRICE);
        CLUSTER.client().counter("later").add(1);
        CLUSTER.client().keys().compact(CLUSTER.client().status().revision()).join();
        assertThat(map("older", Price.class).get("rope")).contains(PRICE);
    }

    @Test
    void bothSidesOfAnAcceptedRenameKeepWorking() {
        map("renamed", Price.class).put("rope", PRICE);
        String refusal = assertThatThrownBy(() -> map("renamed", Renamed.class).get("rope"))
                .actual()
                .getMessage();
        String id = refusal.substring(refusal.lastIndexOf("shape-"));
        map("renamed", Renamed.class).acceptCodecShape(id).put("rope", new Renamed(5, 1));
        map("renamed", Price.class).remove("rope");

        map("fresh", Renamed.class).acceptCodecShape(id).put("rope", new Renamed(5, 1));
        assertThat(map("fresh", Price.class).get("rope")).contains(new Price(5, 1));
        empty("fresh");
        assertThat(CLUSTER.entries(SCHEMAS + "renamed")).hasSize(1);
    }
}
