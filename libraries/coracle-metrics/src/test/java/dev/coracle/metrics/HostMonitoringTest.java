package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.testsupport.Await;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class HostMonitoringTest {
    private static final GroupType<Long, Long, Sum> CART = type("cart");
    private static final GroupType<Long, Long, Sum> ORDER = type("order");

    private final MemberObserver observer = new MemberObserver();
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private RaftHost host;

    private static GroupType<Long, Long, Sum> type(String name) {
        return GroupType.of(name, group -> new Sum(), Codec.int64(), Codec.int64());
    }

    /** Starts a host with the shards of carts and the group orders, all with leaders. */
    static RaftHost start(Path directory, MemberObserver observer) throws Exception {
        RaftHost host = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(4 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .storageObserver(observer)
                .listener(observer)
                .shards("carts", CART, 3)
                .group("orders", ORDER)
                .start();
        host.awaitLeaders(Duration.ofSeconds(60)).join();
        return host;
    }

    @BeforeEach
    void startHost(@TempDir Path directory) throws Exception {
        host = start(directory, observer);
    }

    @AfterEach
    void stopHost() {
        host.close();
    }

    private Raft<?, ?, ?> replica(String name) {
        return host.replica(name).orElseThrow();
    }

    @Test
    void metersAreSummedByTypeAndCountersSurviveAStop() {
        for (String cart : List.of("carts/0", "carts/1")) {
            long index = host.replica(cart, CART)
                    .orElseThrow()
                    .proposeWithIndex(1L)
                    .join()
                    .index();
            Await.until("the outcome is recorded", () -> replica(cart).status().commit() > index);
        }
        replica("carts/2").close();
        long committed = replica("carts/0").status().commit()
                + replica("carts/1").status().commit();
        RaftMetrics metrics = new RaftMetrics(host, observer);
        metrics.bindTo(registry);
        observer.onMembersChanged(List.of(Member.voter(2, "127.0.0.1:2")));
        observer.onSendFailed(7L << 32 | 2);

        String text = registry.scrape();
        Scrape scrape = new Scrape(text);
        assertThat(text).doesNotContain("carts/");
        assertThat(scrape.value("coracle_groups", "type", "cart")).isEqualTo(3);
        assertThat(scrape.value("coracle_groups_leading", "type", "cart")).isEqualTo(2);
        assertThat(scrape.value("coracle_groups_tolerating_no_failure", "type", "cart"))
                .isEqualTo(2);
        assertThat(scrape.value("coracle_groups_leaderless", "type", "cart")).isZero();
        assertThat(scrape.value("coracle_groups_stopped", "type", "cart")).isEqualTo(1);
        assertThat(scrape.value("coracle_groups_stopped", "type", "order")).isZero();
        assertThat(scrape.value("etcd_server_proposals_committed_total", "type", "cart"))
                .isEqualTo(committed);
        assertThat(scrape.value("etcd_server_has_leader")).isEqualTo(1);
        assertThat(scrape.value("coracle_peer_send_failures_total", "member", "2"))
                .isEqualTo(1);

        host.close();
        while (scrape.value("coracle_groups_stopped", "type", "cart") < 3) {
            scrape = new Scrape(registry.scrape());
        }
        assertThat(scrape.value("etcd_server_proposals_committed_total", "type", "cart"))
                .isEqualTo(committed);
        metrics.close();
        assertThat(registry.scrape()).doesNotContain("coracle_groups");
    }

    @Test
    void aGroupThatNobodyLeadsIsRedAndTheProbesFollowTheHost() {
        StatusPage page = new StatusPage(host, observer);
        MonitoringEndpoints endpoints = new MonitoringEndpoints(host, registry::scrape);
        while (endpoints.get(MonitoringEndpoints.READY).status() != 200) {
            Thread.onSpinWait();
        }
        replica("carts/2").close();

        assertThat(page.get(StatusPage.DATA).join().body())
                .contains("\"verdict\":{\"severity\":\"critical\"", "its replica of \\\"carts/2\\\" has stopped")
                .contains("A group is unavailable")
                .contains("\"count\":4,\"leading\":3,\"leaderless\":0,\"stopped\":1")
                .contains("\"worst\":[{\"name\":\"carts/2\"");
        assertThat(page.get("/groups/carts/1").join().body()).contains("\"state\":\"running\"");
        assertThat(page.get("/groups/carts").join().status()).isEqualTo(404);
        assertThat(endpoints.get(MonitoringEndpoints.LIVE).status()).isEqualTo(200);
        assertThat(endpoints.get(MonitoringEndpoints.READY).status()).isEqualTo(200);

        host.restart("carts/2").join();
        host.awaitLeaders(Duration.ofSeconds(60)).join();
        assertThat(page.get(StatusPage.DATA).join().body()).doesNotContain("has stopped");
        assertThat(post(page, "/cluster/1/balance")).isEqualTo(200);
        assertThat(post(page.readOnly(), "/cluster/1/balance")).isEqualTo(403);
        assertThat(post(page, "/cluster/1/drain")).as("the last host").isEqualTo(409);
        assertThat(post(page, "/cluster/1/snapshot")).isEqualTo(404);

        host.close();
        assertThat(endpoints.get(MonitoringEndpoints.LIVE).status()).isEqualTo(503);
        assertThat(endpoints.get(MonitoringEndpoints.READY).status()).isEqualTo(503);
    }

    @Test
    void aSlowApplyNamesItsGroup() {
        Sum machine =
                host.replica("orders", ORDER).orElseThrow().read(own -> own).join();
        synchronized (machine.gate) {
            var unused = host.client("orders", ORDER).propose(1L);
            Await.untilAsserted(() -> assertThat(
                            replica("orders").status().activity().vitals().unappliedAge())
                    .isGreaterThan(Duration.ofMillis(500)));
        }
        Await.untilAsserted(() -> assertThat(observer.history.events())
                .anyMatch(event -> event.text().startsWith("orders took")));
    }

    private static int post(StatusPage page, String path) {
        return page.answer("POST", path, header -> null).join().status();
    }

    @Test
    void aGroupOnAnotherHostIsNotMissed(@TempDir Path folder) throws Exception {
        Function<String, RaftHostBuilder> builder = zone -> RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve(zone))
                .segmentBytes(4 << 20)
                .requestTimeout(Duration.ofSeconds(30))
                .zone(zone)
                .shards("carts", CART.replicas(1), 2);
        MemberObserver own = new MemberObserver();
        try (RaftHost first = builder.apply("north").listener(own).start();
                RaftHost second =
                        builder.apply("south").join(first.raftAddress()).start();
                RaftMetrics metrics = new RaftMetrics(first, own)) {
            PlacementStatus status = second.placement().join();
            while (!status.isSettled() || first.status().groups().size() != 1) {
                status = second.placement().join();
            }
            metrics.bindTo(registry);

            Scrape scrape = new Scrape(registry.scrape());
            assertThat(scrape.value("coracle_groups", "type", "cart")).isEqualTo(1);
            assertThat(scrape.value("coracle_groups_leaderless", "type", "cart"))
                    .isZero();
            assertThat(scrape.value("coracle_placement_obstacles")).isZero();
            assertThat(new StatusPage(first, own).get(StatusPage.DATA).join().body())
                    .contains("\"zone\":\"south\",\"replicas\":1,")
                    .doesNotContain("survives");

            Await.untilAsserted(() -> assertThat(second.replicas()).hasSize(1));
            assertThat(post(new StatusPage(first, own), "/cluster/2/drain")).isEqualTo(200);
            assertThat(first.replicas()).hasSize(2);
        }
    }

    @Test
    void aRegisteredTypeHasMetersWhoseCountersSurviveADeletion(@TempDir Path directory) throws Exception {
        GroupType<Long, Long, Sum> tenant = type("tenant");
        try (RaftHost other = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory.resolve("other"))
                .segmentBytes(1 << 20)
                .type(tenant)
                .start()) {
            new RaftMetrics(other, new MemberObserver()).bindTo(registry);
            Gauge groups = registry.get("coracle.groups").tag("type", "tenant").gauge();
            DoubleSupplier counted = () -> registry.getMeters().stream()
                    .filter(meter -> meter instanceof FunctionCounter
                            && "tenant".equals(meter.getId().getTag("type")))
                    .mapToDouble(meter -> ((FunctionCounter) meter).count())
                    .sum();
            other.create("t", tenant).join();
            awaitValue(groups, 1);
            double before = counted.getAsDouble();

            other.delete("t").join();

            awaitValue(groups, 0);
            assertThat(counted.getAsDouble()).isPositive().isGreaterThanOrEqualTo(before);
        }
    }

    /** A sample is kept for a second. */
    private static void awaitValue(Gauge gauge, double expected) {
        Await.until(() -> gauge.value() == expected);
    }
}
