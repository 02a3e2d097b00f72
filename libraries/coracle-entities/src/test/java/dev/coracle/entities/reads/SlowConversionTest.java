package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches on a real host, while the caller is held up in a migration function. */
@Tag("slow")
class SlowConversionTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    interface V1 {
        @SchemaRevision(1)
        record Order(String customer, int euros) {}

        sealed interface Request {}

        record Place(String customer) implements Request, Command<Order, Void> {
            @Override
            public Void run(Entity<Order> order) {
                order.set(new Order(customer, 9));
                return null;
            }
        }
    }

    @SchemaRevision(2)
    record Order(String customer, long cents) {}

    sealed interface Request {}

    record Place(String customer) implements Request, Command<Order, Void> {
        @Override
        public Void run(Entity<Order> order) {
            order.set(new Order(customer, 900));
            return null;
        }
    }

    private final String address = Ports.addresses(1).get(0);
    private final AtomicInteger conversions = new AtomicInteger();
    private final CompletableFuture<Boolean> release = new CompletableFuture<>();
    private final EntityType<Order> type = EntityType.of("orders", Order.class, Request.class)
            .index("customer")
            .migrate(V1.Order.class, this::convert);

    private final ExecutorService callbacks = Executors.newSingleThreadExecutor();
    private RaftHost host;
    private HostClient client;

    private Order convert(V1.Order old) {
        conversions.incrementAndGet();
        release.join();
        return new Order(old.customer, 100L * old.euros);
    }

    private RaftHost start(EntityType<?> version, Path directory) throws Exception {
        return version.addTo(RaftHost.builder(), 1)
                .raftAddress(address)
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .requestTimeout(LIMIT)
                .members(List.of(Member.voter(1, address)))
                .start();
    }

    @BeforeEach
    void deploy(@TempDir Path directory) throws Exception {
        EntityType<V1.Order> old =
                EntityType.of("orders", V1.Order.class, V1.Request.class).index("customer");
        try (RaftHost first = start(old, directory)) {
            IntStream.range(0, 20)
                    .forEach(i -> Entities.of(first, old)
                            .of("k" + i)
                            .call(new V1.Place("c" + i))
                            .join());
        }
        host = start(type, directory);
        client = HostClient.builder()
                .addresses(List.of(address))
                .requestTimeout(LIMIT)
                .callbackExecutor(callbacks)
                .open();
    }

    @AfterEach
    void close() {
        release.complete(true);
        client.close();
        host.close();
        callbacks.shutdown();
    }

    private List<CompletableFuture<Page<String, Order>>> search(Entities<Order> orders, int times) {
        var searches = IntStream.range(0, times)
                .mapToObj(i -> orders.where("customer", "c7").list("", 10))
                .toList();
        Await.until("a conversion begins", () -> conversions.get() > 0);
        return searches;
    }

    private static RaftException failureOf(CompletableFuture<?> search) {
        Await.until("the search ends", search::isDone);
        return search.handle((page, failure) -> RaftException.of(failure)).join();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commandsOfTheSameCallerContinue(boolean isHost) {
        Entities<Order> orders = isHost ? Entities.of(host, type) : Entities.of(client, type);
        var searches = search(orders, 5);

        var command = orders.of("new").call(new Place("ann")).thenApply(none -> true);
        Await.until("the command's callback runs", command::isDone);
        assertThat(orders.of("new").find().join()).contains(new Order("ann", 900));
        assertThat(conversions).hasValue(1);

        release.complete(true);
        searches.forEach(search -> assertThat(search.join().values()).containsExactly(new Order("c7", 900)));
    }

    @Test
    void theCallerRefusesScansBeyondItsCapacityAndCancelledScansMakeRoom() {
        Entities<Order> orders = Entities.of(client, type);
        var searches = search(orders, 300);
        Await.until("a refusal", () -> searches.stream().anyMatch(CompletableFuture::isDone));
        RaftException refusal = failureOf(
                searches.stream().filter(CompletableFuture::isDone).findFirst().orElseThrow());
        assertThat(refusal.kind()).isEqualTo(RaftException.Kind.OVERLOADED);
        assertThat(refusal).hasMessageContainingAll("\"customer\"", "conversion", "entities migrate");

        searches.forEach(search -> search.cancel(false));
        release.complete(true);
        assertThat(orders.where("customer", "c7").list("", 10).join().keys()).containsExactly("k7");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void blockedCallbacksOfEndedScansDoNotDelayOtherScans(boolean areCancelled) {
        Entities<Order> orders = Entities.of(host, type);
        var searches = search(orders, 8);
        var nested = searches.stream()
                .map(search -> search.handle((page, failure) ->
                        orders.where("customer", "c8").list("", 10).join().keys()))
                .toList();
        if (areCancelled) {
            searches.forEach(search -> new Thread(() -> search.cancel(false)).start());
            Await.until("the cancellations", () -> searches.stream().allMatch(CompletableFuture::isDone));
        }
        release.complete(true);

        Await.until("the nested searches end", () -> nested.stream().allMatch(CompletableFuture::isDone));
        nested.forEach(keys -> assertThat(keys.join()).containsExactly("k8"));
    }

    @Test
    void closingTheClientEndsActiveAndWaitingScans() {
        var searches = search(Entities.of(client, type), 20);
        client.close();
        release.complete(true);
        // A scan whose page is still on its way ends as UNKNOWN.
        searches.forEach(search ->
                assertThat(failureOf(search).kind()).isIn(RaftException.Kind.STOPPED, RaftException.Kind.UNKNOWN));
    }

    @Test
    void aFunctionThatThrowsFailsASearchAsItFailsAList() {
        Entities<Order> orders = Entities.of(client, type);
        release.completeExceptionally(new IllegalStateException("no exchange rate"));
        RaftException expected = failureOf(orders.list("", 10));
        for (var search : search(orders, 20)) {
            assertThat(failureOf(search)).hasMessage(expected.getMessage());
            assertThat(failureOf(search).kind()).isEqualTo(expected.kind());
        }
    }
}
