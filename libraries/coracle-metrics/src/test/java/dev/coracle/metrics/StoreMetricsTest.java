package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.StoreStatus;
import dev.coracle.testsupport.Await;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("slow")
class StoreMetricsTest {
    private static final Duration LEASE = Duration.ofMinutes(10);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private Store store;

    @BeforeEach
    void start() throws Exception {
        store = Store.builder()
                .requestTimeout(Duration.ofSeconds(30))
                .leaseTtl(LEASE)
                .start(member -> member.raftAddress("127.0.0.1:0").inMemory().tickInterval(Duration.ofMillis(20)));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private Scrape scrape() {
        return new Scrape(registry.scrape());
    }

    /** Another thread may count the end of a wait or a hold, just after the caller has learnt of it. */
    private void awaitValue(String name, double expected) {
        Await.untilAsserted(() -> assertThat(scrape().value(name)).as(name).isEqualTo(expected));
    }

    @Test
    void tellTheSizeWhileTheMemberRuns() {
        new StoreMetrics(store).bindTo(registry);
        store.setLimits(new StoreLimits(1_000_000, 2_000_000));
        store.keys().put(Op.put("a", "1").withTtl(Duration.ofHours(1))).join();
        store.keys().put(Op.put("b", "2")).join();
        store.keys().put(Op.put("b", "3")).join();

        StoreStatus status = store.status();
        Scrape scrape = scrape();
        assertThat(scrape.value("coracle_store_keys")).isEqualTo(2);
        assertThat(scrape.value("coracle_store_leases")).isEqualTo(1);
        assertThat(scrape.value("coracle_store_revision")).isEqualTo((double) status.revision());
        assertThat(scrape.value("coracle_store_live_bytes")).isEqualTo((double) status.liveBytes());
        assertThat(scrape.value("coracle_store_history_bytes")).isEqualTo((double) status.historyBytes());
        assertThat(scrape.value("coracle_store_live_limit_bytes")).isEqualTo(1_000_000);
        assertThat(scrape.value("coracle_store_history_limit_bytes")).isEqualTo(2_000_000);

        store.close();
        assertThat(scrape().value("coracle_store_keys")).isNaN();
    }

    @Test
    void aFullStoreSaysSoAndStaysReady() {
        new StoreMetrics(store).bindTo(registry);
        store.keys().put(Op.put("a", "1".repeat(1000))).join();
        assertThat(scrape().value("coracle_store_growth_refused")).isZero();
        assertThat(scrape().value("coracle_store_heap_bytes")).isBetween(1000.0, 2000.0);
        assertThat(scrape().value("coracle_store_heap_limit_bytes"))
                .isBetween(1e6, (double) Runtime.getRuntime().maxMemory());

        store.setLimits(new StoreLimits(1000, 1000));
        assertThat(scrape().value("coracle_store_growth_refused")).isEqualTo(1);
        Raft<?, ?, ?> member = store.member().orElseThrow();
        assertThat(member.status().isReady()).isTrue();
        assertThat(MemberReport.problems(member.reports().join()))
                .anyMatch(problem -> problem.startsWith("member 1: the store is full"));

        store.keys().delete(Op.delete(Span.all())).join();
        assertThat(scrape().value("coracle_store_growth_refused")).isZero();
        assertThat(member.status().warnings()).isEmpty();
    }

    @Test
    void theAlertRulesAskForMetricsThatExist() throws Exception {
        new StoreMetrics(store).bindTo(registry);
        assertThat(scrape().names())
                .containsAll(Pattern.compile("coracle_store_\\w+")
                        .matcher(Files.readString(AlertRulesTest.RULES))
                        .results()
                        .map(MatchResult::group)
                        .toList());
    }

    @Test
    void countHoldersWaitersAndLosses() throws Exception {
        new StoreMetrics(store).bindTo(registry);
        Hold first = store.lock("a").acquire();
        CountDownLatch changes = new CountDownLatch(1);
        var unused = store.keys().watch(Span.prefix("a/"), first.token() + 1, events -> changes.countDown());
        FutureTask<Hold> second = new FutureTask<>(store.lock("a")::acquire);
        new Thread(second).start();
        changes.await();
        assertThat(scrape().value("coracle_store_holders")).isEqualTo(1);
        awaitValue("coracle_store_waiters", 1);

        first.close();
        Hold last = second.get();
        assertThat(scrape().value("coracle_store_lost_holds_total")).isZero();

        store.close();
        last.lost().join();
        awaitValue("coracle_store_holders", 0);
        awaitValue("coracle_store_waiters", 0);
        awaitValue("coracle_store_lost_holds_total", 1);
    }

    @Test
    void tagsTellStoresApartAndAConnectedProcessHasNoSize() throws Exception {
        try (Store connected = Store.builder()
                        .leaseTtl(LEASE)
                        .connect(client ->
                                client.addresses(store.member().orElseThrow().raftAddress()));
                StoreMetrics ofMember = new StoreMetrics(store, Tags.of("store", "member"));
                StoreMetrics ofConnected = new StoreMetrics(connected, Tags.of("store", "connected"))) {
            ofConnected.bindTo(registry);
            assertThat(scrape().names()).hasSize(3);
            ofMember.bindTo(registry);
            var unused = connected.lock("a").acquire();
            assertThat(scrape().value("coracle_store_holders", "store", "connected"))
                    .isEqualTo(1);
            assertThat(scrape().value("coracle_store_holders", "store", "member"))
                    .isZero();
        }
        assertThat(registry.getMeters()).isEmpty();
    }
}
