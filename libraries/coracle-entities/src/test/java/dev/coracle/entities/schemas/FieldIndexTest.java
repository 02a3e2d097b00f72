package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.format.FieldIndex;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.StateField;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.reads.Orders;
import dev.coracle.entities.reads.Orders.Customer;
import dev.coracle.entities.reads.Orders.Data;
import dev.coracle.entities.reads.Orders.Status;
import dev.coracle.entities.reads.Orders.Stored;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Indexes across deployments. A search that takes one request has used the index. */
class FieldIndexTest implements EntityShardRouter.Shard {
    interface Renamed {
        enum Status {
            PAYING,
            BAKING,
            DELIVERED
        }

        record Order(Status status, Optional<Customer> customer, int price, long stamp) {}

        sealed interface Request {}

        record Put(Data data) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return null;
            }
        }

        EntityType<Order> TYPE = EntityType.of("orders", Order.class, Request.class)
                .renamedField(Order.class, "amount", "price")
                .renamedConstant(Status.BAKING, "COOKING");
    }

    interface Cents {
        record Order(Status status, Optional<Customer> customer, int amount, long stamp, String note, String unit) {}

        sealed interface Request {}

        record Put(Data data) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return null;
            }
        }

        EntityType<Order> WITHOUT_FUNCTION = EntityType.of("orders", Order.class, Request.class);
        EntityType<Order> TYPE = WITHOUT_FUNCTION.migrate(
                Orders.V2.Order.class,
                old -> new Order(old.status(), old.customer(), 100 * old.amount(), old.stamp(), null, "cents"));
    }

    /** Has the schema of the first release, but its constructor changes the stored amounts. */
    interface Negative {
        record Order(Status status, Optional<Customer> customer, int amount, long stamp) {
            public Order {
                amount = -Math.abs(amount);
            }
        }

        sealed interface Request {}

        record Put(Data data) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return null;
            }
        }

        EntityType<Order> TYPE = EntityType.of("orders", Order.class, Request.class);
    }

    /** Has a function for a nested record, which contains only one of the indexed fields. */
    interface NumberedCustomer {
        record Customer(long id) {}

        record Order(Status status, Optional<Customer> customer, int amount, long stamp) {}

        sealed interface Request {}

        record Put(Data data) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                return null;
            }
        }

        EntityType<Order> TYPE = EntityType.of("orders", Order.class, Request.class)
                .migrate(Orders.Customer.class, Customer.class, old -> new Customer(Long.parseLong(old.id())));
    }

    private final RedeployableShard shard = new RedeployableShard();
    private int requests;

    @Override
    public <T> CompletableFuture<T> call(
            ShardRequest request, DecidingStateMachine.Mode mode, Duration timeout, Function<ShardResponse, T> reader) {
        requests++;
        return shard.call(request, mode, timeout, reader);
    }

    /** Stores more orders than one step of a scan visits. */
    private void fill(EntityType<Stored> type) {
        Entities<Stored> orders = shard.deploy(type);
        for (int i = 0; i < 2100; i++) {
            orders.of((i < 600 ? "k" : "j") + i)
                    .call(Orders.put(1, Data.of(i == 99 ? Status.COOKING : Status.PAYING, i)))
                    .join();
        }
    }

    /** Searches twice, because the first search tells the client the shard's schemas. */
    private boolean usesIndex(EntityType<?> type, String field, Object value) {
        Entities<?> orders = new EntityClient<>(EntitySchema.of(type), EntityShardRouter.toOne(this), null);
        for (int i = 0; i < 2; i++) {
            requests = 0;
            assertThat(orders.where(field, value).list("", 10).join().keys()).containsExactly("k99");
        }
        return requests == 1;
    }

    private long indexRows() {
        return shard.machine.rows().stream()
                .filter(row -> row.key()[0] == RowKeys.FIELD_INDEXES && !FieldIndex.isMetadata(row.key()))
                .count();
    }

    @Test
    void aSearchFindsTheValuesThatANewConstructorHasChanged() {
        fill(Orders.type(1).index("amount").index("status"));
        assertThat(usesIndex(Negative.TYPE, "amount", -99))
                .as("with the old leader")
                .isFalse();
        shard.deploy(Negative.TYPE.index("amount").index("status"));
        assertThat(usesIndex(Negative.TYPE, "amount", -99)).isFalse();
        assertThat(usesIndex(Negative.TYPE, "status", Status.COOKING)).isTrue();
        assertThat(usesIndex(Orders.type(1), "amount", 99)).isTrue();
        assertThat(shard.machine.warnings()).singleElement().asString().contains("amount", "constructor");
    }

    @Test
    void anIndexNeedsTaggedValues() {
        fill(Orders.type(1));
        shard.forgetTags();
        EntityType<Stored> type = Orders.type(1).index("amount");
        shard.deploy(type);
        assertThat(usesIndex(type, "amount", 99)).isFalse();
        shard.admin().migrate(progress -> {}).join();
        assertThat(usesIndex(type, "amount", 99)).isTrue();
    }

    @Test
    void theStatusShowsTheProgressOfABuild() {
        fill(Orders.type(1));
        shard.isPaused = true;
        shard.deploy(Orders.type(1).index("amount"));
        while (!shard.machine.warnings().toString().contains("256")) {
            shard.machine.apply(
                    shard.machine
                            .decide(ShardAccess.turn(new ArrayDeque<>(), Instant.EPOCH))
                            .orElseThrow(),
                    shard.log);
        }
        shard.isPaused = false;

        assertThat(shard.machine.warnings()).singleElement().asString().contains("being built (256 entities so far)");
        assertThat(usesIndex(Orders.type(1), "amount", 99)).isFalse();
        // This command's batch ends before the build reaches the entity.
        shard.caller(Orders.type(1)).of("k98").call(Orders.put(1, null)).join();
        assertThat(shard.machine.rows().stream()
                        .filter(row -> FieldIndex.isMetadata(row.key()) && row.key().length > 1)
                        .flatMap(row -> FieldIndex.StateCounts.CODEC.decode(row.value()).bySchema().values().stream()))
                .containsExactly(2099L);
        assertThat(shard.machine.warnings()).isEmpty();
        assertThat(usesIndex(Orders.type(1), "amount", 99)).isTrue();
    }

    @Test
    void anOrdinaryDeploymentKeepsTheIndexForCallersOfBothReleases() {
        fill(Orders.type(1).index("amount"));
        long basis = shard.machine.state().head().basis();
        shard.deploy(Orders.type(2).index("amount"));

        assertThat(shard.machine.state().head().basis())
                .as("only the schemas are written")
                .isEqualTo(basis + 1);
        assertThat(usesIndex(Orders.type(2), "amount", 99)).isTrue();
        assertThat(usesIndex(Orders.type(1), "amount", 99)).isTrue();
    }

    @Test
    void aFunctionForANestedRecordKeepsTheIndexesOfOtherFields() {
        fill(Orders.type(1).index("amount").index("customer.id"));
        shard.caller(Orders.type(1))
                .of("k99")
                .call(Orders.put(1, new Data(Status.PAYING, Optional.of(new Customer("7")), 99, 0)))
                .join();
        shard.deploy(NumberedCustomer.TYPE.index("amount").index("customer.id"));

        assertThat(usesIndex(NumberedCustomer.TYPE, "amount", 99)).isTrue();
        assertThat(usesIndex(NumberedCustomer.TYPE, "customer.id", 7)).isFalse();
    }

    @Test
    void changesAndDeletionsLeaveNoIndexRowsBehind() {
        fill(Orders.type(1).index("amount"));
        Entities<Stored> orders = shard.caller(Orders.type(1));
        orders.of("k1").call(Orders.put(1, null)).join();
        orders.of("k2").call(Orders.put(1, Data.of(Status.PAYING, -1))).join();
        assertThat(indexRows()).isEqualTo(2099);

        shard.deploy(Orders.type(1));
        assertThat(indexRows()).isZero();
        assertThat(usesIndex(Orders.type(1), "amount", 99)).isFalse();
    }

    @Test
    void convertedValuesAreScannedUntilTheyAreMigrated() {
        fill(Orders.type(1).index("amount"));
        shard.deploy(Orders.type(2).index("amount"));
        shard.deploy(Orders.type(3).index("amount"));
        assertThat(usesIndex(Orders.type(3), "amount", 9900)).isFalse();
        assertThat(shard.machine.warnings()).singleElement().asString().contains("entities migrate");

        shard.admin().migrate(progress -> {}).join();
        assertThat(usesIndex(Orders.type(3), "amount", 9900)).isTrue();
        assertThat(shard.machine.warnings()).isEmpty();
        assertThatThrownBy(() -> usesIndex(Orders.type(2), "amount", 99))
                .hasMessageContaining("migrated by a newer version");
    }

    @Test
    void theHistoryOverrulesACallerThatMissesAConversion() {
        fill(Orders.type(1).index("amount"));
        shard.deploy(Orders.type(3).index("amount"));
        List<Long> ids = Stream.of(1, 3)
                .map(release -> EntitySchema.of(Orders.type(release)).version().state.schema.id)
                .toList();

        ShardResponse response =
                shard.machine.query(new FieldSearch("amount", StateField.hash("=9900"), "k98", 1, ids, ids.get(1)));

        assertThat(FieldSearch.Candidates.CODEC.decode(response.orThrow()).states())
                .extracting(item -> RowKeys.textAt(item.row(), 1))
                .containsExactly("k99");
    }

    @Test
    void anOverriddenSchemaCheckHidesNoEntityFromAnIndex() {
        fill(Orders.type(1));
        shard.caller(Orders.type(1))
                .of("k99")
                .call(Orders.put(1, Data.of(Status.PAYING, 99)))
                .join();
        // This release removes the constant COOKING, which no entity uses.
        EntityType<Renamed.Order> type = EntityType.of("orders", Renamed.Order.class, Renamed.Request.class)
                .renamedField(Renamed.Order.class, "amount", "price");
        shard.directory.isAccepted = true;
        shard.deploy(type);
        assertThat(usesIndex(type, "price", 99)).isFalse();

        shard.deploy(type.index("price"));
        assertThat(usesIndex(type, "price", 99)).as("with an index").isFalse();
        assertThat(shard.machine.warnings()).singleElement().asString().contains("entities migrate");
        shard.admin().migrate(progress -> {}).join();
        assertThat(usesIndex(type, "price", 99)).isTrue();
    }

    @Test
    void aCallerFromBeforeADeletedFunctionIsRefusedAsByList() {
        fill(Orders.type(1));
        for (EntityType<?> type : List.of(Orders.type(2), Cents.TYPE, Cents.WITHOUT_FUNCTION)) {
            shard.deploy(type.index("amount"));
            shard.admin().migrate(progress -> {}).join();
        }
        assertThat(usesIndex(Cents.WITHOUT_FUNCTION, "amount", 9900)).isTrue();
        long current = EntitySchema.of(Cents.WITHOUT_FUNCTION).version().state.schema.id;
        long old = EntitySchema.of(Orders.type(1)).version().state.schema.id;

        assertThat(shard.caller(Orders.type(1)).list("", 10)).isCompletedExceptionally();
        // The caller may have learned the current schema from an empty shard.
        FieldSearch search = new FieldSearch("amount", StateField.hash("=99"), "", 1, List.of(old, current), old);
        assertThatThrownBy(shard.machine.query(search)::orThrow).hasMessageContaining("upgrade the caller");
    }

    @Test
    void renamedFieldsAndConstantsAreFoundUnderBothNames() {
        fill(Orders.type(1).index("status"));
        shard.deploy(Renamed.TYPE.index("status").index("price"));
        for (boolean isMigrated : List.of(false, true)) {
            assertThat(usesIndex(Renamed.TYPE, "status", Renamed.Status.BAKING)).isEqualTo(isMigrated);
            assertThat(usesIndex(Renamed.TYPE, "price", 99)).isEqualTo(isMigrated);
            assertThat(usesIndex(Orders.type(1), "status", Status.COOKING)).isEqualTo(!isMigrated);
            assertThat(usesIndex(Orders.type(1), "amount", 99)).isFalse();
            shard.admin().migrate(progress -> {}).join();
        }
    }
}
