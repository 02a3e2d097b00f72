package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Consistency;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.format.ChangePoll;
import dev.coracle.entities.internal.format.FieldIndex;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.StateField;
import dev.coracle.entities.reads.Orders.Customer;
import dev.coracle.entities.reads.Orders.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WhereAndAwaitTest {
    record Item(
            String text,
            short count,
            boolean flag,
            Status status,
            UUID id,
            LocalDate day,
            Instant time,
            Optional<Customer> customer,
            double weight) {}

    sealed interface Request {}

    record Put(Item item) implements Request, Command<Item, Void> {
        @Override
        public Void run(Entity<Item> entity) {
            entity.set(item);
            return null;
        }
    }

    private static final EntityType<Item> TYPE = EntityType.of("items", Item.class, Request.class);
    private static final Item FULL = new Item(
            "",
            (short) 7,
            true,
            Status.COOKING,
            new UUID(1, 2),
            LocalDate.EPOCH,
            Instant.EPOCH,
            Optional.of(new Customer("ann")),
            1);

    private static Item blank(String text) {
        return new Item(text, (short) 0, false, null, null, null, null, Optional.empty(), 0);
    }

    @Test
    void eachTypeOfFieldIsFoundWithAndWithoutAnIndex() {
        Map.<String, Object>of(
                        "text",
                        "",
                        "count",
                        7L,
                        "flag",
                        true,
                        "status",
                        Status.COOKING,
                        "id",
                        FULL.id,
                        "day",
                        FULL.day,
                        "time",
                        FULL.time,
                        "customer.id",
                        "ann")
                .forEach((field, value) -> {
                    Object zero =
                            Map.<String, Object>of("count", 0, "flag", false).getOrDefault(field, Optional.empty());
                    for (EntityType<Item> type : List.of(TYPE, TYPE.index(field))) {
                        Entities<Item> items =
                                TestEntities.of(type).entities(type).withConsistency(Consistency.STALE);
                        items.of("full").call(new Put(FULL)).join();
                        items.of("blank").call(new Put(blank(null))).join();
                        assertThat(items.where(field, value).list("", 1).join())
                                .as(field)
                                .isEqualTo(new Page<>(List.of(new Page.Entry<>("full", FULL)), false));
                        assertThat(items.where(field, zero)
                                        .list("", Page.MAX_LIMIT)
                                        .join()
                                        .keys())
                                .as(field)
                                .containsExactly("blank");
                    }
                });
    }

    @Test
    void largeStatesComeInShorterPages() {
        Entities<Item> items = TestEntities.of(TYPE).entities(TYPE);
        List.of("a", "b", "c")
                .forEach(key ->
                        items.of(key).call(new Put(blank("x".repeat(200_000)))).join());

        assertThat(items.where("count", 0).list("", 10).join().next()).contains("b");
        assertThat(items.where("count", 0).list("b", 10).join().keys()).containsExactly("c");
    }

    @Test
    void errorsNameTheFieldAndTheExpectedType() {
        Entities<Item> items = TestEntities.of(TYPE).entities(TYPE);
        assertThatThrownBy(() -> TYPE.index("customer.name"))
                .hasMessage("field: \"customer.name\" does not exist; Customer has the fields [id]");
        assertThatThrownBy(() -> TYPE.index("text.")).hasMessageContaining("String is not a record");
        assertThatThrownBy(() -> TYPE.index("id").index("id")).hasMessageContaining("declared twice");
        assertThatThrownBy(() -> items.where("customer", new Customer("ann"))).hasMessageContaining("\"customer.id\"");
        assertThatThrownBy(() -> items.where("weight", 1.0)).hasMessageContaining("has the type double");
        assertThatThrownBy(() -> items.where("status", "COOKING")).hasMessageContaining("needs the type Status");
        assertThatThrownBy(() -> items.where("count", "7")).hasMessageContaining("needs the type short");
        assertThatThrownBy(() -> items.where("text", null)).hasMessageContaining("Optional.empty()");
        assertThatThrownBy(() -> items.where("count", 7).list("", 0)).hasMessageStartingWith("limit: 0");
        assertThatThrownBy(() -> items.of("a").await(item -> true, Duration.ZERO))
                .hasMessageStartingWith("timeout: ");
    }

    @Test
    void aWaitInAUnitTestEndsWithACommandOrWithTheClock() {
        TestEntities test = TestEntities.of(TYPE);
        EntityRef<Item> item = test.entities(TYPE).of("a");
        var flagged = item.await(Item::flag, Duration.ofSeconds(5));
        var never = item.await(state -> false, Duration.ofSeconds(5));
        item.call(new Put(blank(""))).join();
        test.advance(Duration.ofSeconds(4));
        assertThat(flagged).isNotDone();

        item.call(new Put(FULL)).join();
        assertThat(flagged).isCompletedWithValue(FULL);
        test.advance(Duration.ofSeconds(1));
        assertThatThrownBy(() -> never.getNow(null)).hasMessageContaining("did not satisfy the condition within PT5S");
    }

    @Test
    void aWaitForAMissingEntitySaysSo() {
        TestEntities test = TestEntities.of(TYPE);
        var wait = test.entities(TYPE).of("a").await(item -> true, Duration.ofSeconds(5));
        test.advance(Duration.ofSeconds(5));
        assertThatThrownBy(wait::join).hasMessageContaining("\"a\" does not exist");
    }

    @Test
    void blockingOnAPendingWaitInAUnitTestThrows() {
        EntityRef<Item> item = TestEntities.of(TYPE).entities(TYPE).of("a");
        var wait = item.await(Item::flag, Duration.ofSeconds(5));
        var composed = item.call(new Put(blank(""))).thenCompose(done -> item.await(Item::flag, Duration.ofSeconds(5)));
        for (var pending : List.of(wait, wait.thenApply(Item::flag), composed)) {
            assertThatThrownBy(pending::join).hasMessageContaining("TestEntities.advance");
            assertThatThrownBy(pending::get).hasMessageContaining("TestEntities.advance");
        }
        assertThat(item.find().thenApplyAsync(Optional::isPresent).join()).isTrue();
        assertThat(item.find().thenCompose(state -> {
                    throw new IllegalStateException();
                }))
                .isCompletedExceptionally();

        item.call(new Put(FULL)).join();
        assertThat(List.of(wait.join(), composed.join())).containsOnly(FULL);
    }

    @Test
    void formatsKeepTheirBytes() throws IOException {
        HexFormat hex = HexFormat.of();
        ChangePoll poll = new ChangePoll(FULL.id, 3);
        FieldIndex index =
                new FieldIndex("status", StateField.hash("status"), FieldIndex.Phase.BUILDING, new byte[] {'s'}, 2);
        long hash = StateField.hash(StateField.of(EntitySchema.of(TYPE).version().state.schema, "status")
                .textOf(Status.COOKING));
        assertThat(Stream.of(
                                FieldIndex.LIST.encode(Stream.of(FieldIndex.Phase.values())
                                        .map(phase -> index.at(phase, index.cursor(), 2))
                                        .toList()),
                                RowKeys.with(index.prefix(hash), "a"),
                                ShardRequest.CODEC.encode(new FieldSearch("status", hash, "a", 5, List.of(6L), 7)),
                                FieldSearch.Candidates.CODEC.encode(new FieldSearch.Candidates(
                                        List.of(new ShardRowPage.Item(new byte[] {1}, new byte[] {2})),
                                        "b",
                                        List.of(new byte[] {3}))),
                                ShardRequest.CODEC.encode(poll),
                                ChangePoll.Changes.CODEC.encode(new ChangePoll.Changes(poll, true, List.of("a"))),
                                FieldIndex.StateCounts.CODEC.encode(new FieldIndex.StateCounts(Map.of(6L, 2L))))
                        .map(hex::formatHex))
                .isEqualTo(Files.readAllLines(Path.of("src/test/resources/reads-10.txt")));
    }
}
