package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Consistency;
import dev.coracle.RaftException;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.entities.reads.Orders.Data;
import dev.coracle.entities.reads.Orders.Status;
import dev.coracle.entities.reads.Orders.Stored;
import dev.coracle.internal.foundation.extension.EntityReadCounters;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands, indexed searches and migrations while scans fill a shard's queue, on simulated hosts. */
@Tag("slow")
class ScanOverloadTest {
    private final OrderCluster cluster = new OrderCluster(1, 3, 1, type(1));
    private Entities<Stored> orders = connect(1);

    private static EntityType<Stored> type(int release) {
        return Orders.type(release).index("status").index("customer.id");
    }

    private Entities<Stored> connect(int release) {
        return cluster.operate(() -> Entities.of(cluster.client, type(release)));
    }

    @BeforeEach
    void fill() {
        IntStream.range(0, 20)
                .mapToObj(i ->
                        orders.of("k" + i).call(Orders.put(1, Data.of(i == 7 ? Status.COOKING : Status.PAYING, i))))
                .toList()
                .forEach(cluster::join);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void deploy(int release) {
        IntStream.range(0, 3).forEach(host -> cluster.restart(host, type(release), false));
        orders = connect(release);
    }

    private List<CompletableFuture<Page<String, Stored>>> search(int times, String field, Object value) {
        return IntStream.range(0, times)
                .mapToObj(i -> orders.where(field, value).list("", 10))
                .toList();
    }

    /** Checks that each search finds the order k7 or is refused, and returns the messages of the refusals. */
    private List<String> refusals(List<CompletableFuture<Page<String, Stored>>> searches) {
        searches.stream()
                .filter(cluster::succeeds)
                .forEach(search -> assertThat(search.join().keys()).containsExactly("k7"));
        List<RaftException> failures = searches.stream()
                .filter(CompletableFuture::isCompletedExceptionally)
                .map(search -> cluster.join(search.handle((page, failure) -> RaftException.of(failure))))
                .toList();
        assertThat(failures).allMatch(failure -> failure.kind() == RaftException.Kind.OVERLOADED);
        return failures.stream().map(RaftException::getMessage).distinct().toList();
    }

    @Test
    void commandsAndMigrateSucceedWhileAFunctionTurnsSearchesIntoScans() {
        deploy(2);
        deploy(3);
        var scans = search(1000, "status", Status.COOKING);
        var command = orders.of("new").call(Orders.put(3, Data.of(Status.PAYING, 1)));
        assertThat(cluster.succeeds(command)).isTrue();
        assertThat(scans).as("the command overtakes the queue").anyMatch(scan -> !scan.isDone());
        assertThat(refusals(scans)).singleElement().asString().contains("\"status\"", "conversion", "entities migrate");

        EntityAdmin admin = cluster.operate(() -> EntityAdmin.of(cluster.client, Orders.NAME));
        scans = search(1000, "status", Status.COOKING);
        assertThat(cluster.join(admin.migrate(progress -> {})).rewritten()).isEqualTo(20);
        assertThat(refusals(scans)).hasSizeLessThan(3);

        long steps = EntityReadCounters.SCAN_STEPS.sum();
        assertThat(refusals(search(1000, "status", Status.COOKING))).isEmpty();
        assertThat(EntityReadCounters.SCAN_STEPS.sum()).isEqualTo(steps);
    }

    @Test
    void firstSearchesAfterAnAddedFieldPassAFullQueue() {
        deploy(2);
        var scans = search(1000, "amount", 7);
        var indexed = search(500, "status", Status.COOKING);

        assertThat(refusals(indexed)).isEmpty();
        assertThat(refusals(scans))
                .singleElement()
                .asString()
                .contains("\"amount\"", "not declared", "EntityType.index");
    }

    @Test
    void aFloodOfDifferentSearchesCannotBypassTheQueue() {
        deploy(2);
        deploy(3);
        var scans = IntStream.range(0, 3000)
                .mapToObj(i -> orders.where("customer.id", "nobody" + i).list("", 10))
                .toList();
        assertThat(scans.stream().filter(cluster::succeeds).count()).isBetween(100L, 1500L);
    }

    @Test
    void aReplicaRefusesStaleScansItself() {
        Entities<Stored> stale = Entities.of(cluster.hosts[0], type(1)).withConsistency(Consistency.STALE);
        cluster.processes.run(Duration.ofSeconds(1));
        cluster.processes.isolate(0);
        orders = stale;
        assertThat(refusals(search(1000, "amount", 7)))
                .singleElement()
                .asString()
                .contains("queue of scans is full");
    }

    @Test
    void aHundredConcurrentScansOfASmallTypeSucceed() {
        assertThat(refusals(search(100, "amount", 7))).isEmpty();
    }
}
