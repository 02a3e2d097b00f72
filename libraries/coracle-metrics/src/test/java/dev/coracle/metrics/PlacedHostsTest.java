package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.PlacementStatus;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Once;
import dev.coracle.effects.Topic;
import dev.coracle.store.Store;
import dev.coracle.testsupport.Await;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Takes hosts with placed groups from their start to an outage, and checks the alerts, the page and the log on the way. */
@Tag("long")
@Timeout(400)
class PlacedHostsTest {
    private static final Topic<Long> UNPUBLISHED = Topic.of("numbers", Codec.int64());
    private static final GroupType<Long, Long, ?> CART = GroupType.of(
                    "cart",
                    group -> new ActiveValueStateMachine<Long, Long, Long>(
                            0L, Codec.int64(), (value, number, effects) -> {
                                effects.emit(UNPUBLISHED, number);
                                return new ActiveValueStateMachine.Next<>(number, number);
                            }) {},
                    Codec.int64(),
                    Codec.int64())
            .replicas(3);

    private record Running(RaftHost host, Store store, PrometheusMeterRegistry registry, StatusPage page) {}

    @TempDir
    private Path folder;

    private final TreeMap<Long, Running> hosts = new TreeMap<>();
    private final Logger coreLogger = (Logger) LoggerFactory.getLogger("dev.coracle.raft");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private RuleTests minutes;
    private RuleTests hours;

    @AfterEach
    void stopAll() {
        coreLogger.detachAppender(log);
        coreLogger.setLevel(null);
        List.copyOf(hosts.keySet()).forEach(this::stop);
    }

    @Test
    void everyAlertFiresOnRealScrapesAndThePageAgrees() throws Exception {
        minutes = new RuleTests("m");
        hours = new RuleTests("h");
        start("a");
        start("b");
        List<String> two = scrapesWith(
                "coracle_placement_missing_replicas", "coracle_placement_obstacles", "coracle_placement_zones_at_risk");
        minutes.atLeast(two, "ReplicasMissing", "PlacementBlocked", "ZoneAtRisk");
        hours.atLeast(two, "NoBackup");

        start("c");
        start("d");
        Await.untilAsserted(() -> assertThat(any().placement().join())
                .matches(PlacementStatus::isSettled)
                .matches(status -> status.hosts().stream().allMatch(host -> host.replicas() > 0)));
        any().backup(OutputStream.nullOutputStream());
        awaitPage("\"severity\":\"ok\",\"headline\":\"Healthy\"", "Serving groups: 4 of 4", "is moving to host 4");
        varyHealthyScrapes();
        leaveAnEventUnpublished();
        stopOneGroup();
        loseTwoHosts();

        assertThat(Stream.concat(minutes.expected.stream(), hours.expected.stream()))
                .as("the alerts with a test")
                .hasSameElementsAs(minutes.allAlerts());
        minutes.run(folder);
        hours.run(folder);
    }

    /** For faults that take hours, or special disks and certificates, the real series get other values. */
    private void varyHealthyScrapes() {
        List<String> healthy = scrapes(all -> assertThat(all)
                .doesNotContainPattern(
                        positive("coracle_(placement_\\w+|groups_(leaderless|behind|warning|at_risk)|peer_silent)"))
                .doesNotContain("age_seconds +Inf")
                .matches(text -> leaders(text, "") == 4));
        minutes.exactly(healthy, Map.of());
        hours.exactly(healthy, Map.of());
        """
        ClusterDown | coracle_version_info | 1 stale
        MemberRemoved | coracle_automatic_removals_total | 0+0x10 1+0x19
        MemberBehind | coracle_follower_lag_entries | 20000+0x30
        ApplyStalled | coracle_oldest_unapplied_age_seconds | 0+60x30
        FrequentElections | etcd_server_leader_changes_seen_total | 0+3x30
        DiskNearlyFull | coracle_disk_free_bytes | 1000+0x30
        DiskSlow | etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf" | 100000+9x30
        SnapshotsFail | coracle_snapshot_save_failures_total | 0+1x30
        CertificateExpires | coracle_certificate_expiry_timestamp_seconds | 86400+0x30
        StoreNearlyFull | coracle_store_live_bytes | 130000000+0x30
        StoreFull | coracle_store_growth_refused | 1+0x30
        HoldsLost | coracle_store_lost_holds_total | 0+1x30
        ReplicasBehind | coracle_groups_behind | 1+0x30
        WorkParked | coracle_effects_parked | 1+0x30
        EffectsNearlyFull | coracle_effects_fill_ratio | 0.9+0x30
        MovesStalled | coracle_placement_stalled | 1+0x20 0 0 0 1 0 0 0 1 0 0
        """.lines()
                .map(row -> row.split(" \\| ", -1))
                .forEach(row -> minutes.exactly(healthy, Map.of(row[1], row[2]), row[0]));
        hours.exactly(healthy, Map.of("coracle_backup_age_seconds", "0+3600x30"), "BackupOld");
        List<String> mixed = new ArrayList<>(healthy);
        mixed.set(
                0,
                mixed.get(0)
                        .replace("application_version=\"0\"", "application_version=\"1\"")
                        .replaceAll("(?m)^(coracle_backup_age_seconds) .*", "$1 +Inf"));
        hours.exactly(mixed, Map.of(), "MixedVersions");

        // A long series of moves is no fault, and neither are a few elections in each of many groups.
        minutes.exactly(
                healthy,
                Map.of(
                        "coracle_placement_moving",
                        "8+0x30",
                        "coracle_groups_warning",
                        "1+0x30",
                        "coracle_groups_leaderless",
                        "1+0x30",
                        "coracle_groups_behind",
                        "1+0x30"));
        minutes.exactly(
                healthy, Map.of("etcd_server_leader_changes_seen_total", "0+3x30", "coracle_groups{", "99+0x30"));
    }

    private void leaveAnEventUnpublished() {
        any().client("carts/2", CART).propose(1L, Once.key("k")).join();
        minutes.atLeast(scrapesWith("coracle_groups_warning"), "ReplicasWarn");
        minutes.atLeast(
                scrapesWith("coracle_effects_keys_retention_seconds").stream()
                        .map(text -> text.replaceAll("(?m)^(coracle_effects_keys_shortened\\S+) .*", "$1 1"))
                        .toList(),
                "KeyRetentionShortened");
        minutes.atLeast(
                scrapesWith("coracle_effects_events").stream()
                        .map(text -> text.replaceAll("(?m)^(coracle_effects_events_age_seconds\\S+) .*", "$1 61"))
                        .toList(),
                "EffectsWait");
        awaitPage("Groups need attention", "\"timers\":0,\"keys\":1");
    }

    private void stopOneGroup() {
        hosts.values().forEach(each -> each.host.replica("carts/0").ifPresent(Raft::close));
        List<String> stopped = scrapes(all -> {
            assertThat(positive("coracle_groups_stopped").matcher(all).results())
                    .hasSize(3);
            // Hosts are sampled at different times, so a group can be counted twice while its leader changes.
            assertThat(leaders(all, "cart")).isEqualTo(2);
        });
        minutes.atLeast(stopped, "ReplicasStopped", "GroupsNotLed");
        awaitPage("A group is unavailable", "\"carts/0\",\"severity\":\"critical\",\"condition\":\"Stopped\"");
    }

    private void loseTwoHosts() {
        coreLogger.setLevel(Level.WARN);
        log.start();
        coreLogger.addAppender(log);
        stopAFollower();
        minutes.atLeast(
                scrapesWith("coracle_peer_silent", "coracle_groups_at_risk", "coracle_placement_missing_replicas"),
                "MemberSilent",
                "NoSpareVoter",
                "GroupsWithoutSpareVoter",
                "ReplicasMissing");
        awaitPage("groups that one more failure would stop", "Answering hosts: 3 of 4");

        stopAFollower();
        minutes.atLeast(
                scrapes(all -> assertThat(all)
                        .contains("etcd_server_has_leader 0")
                        .containsPattern(positive("coracle_groups_leaderless"))),
                "NoLeader",
                "GroupsWithoutLeader");
        awaitPage(
                "\"carts/1\",\"severity\":\"critical\",\"condition\":\"No majority\"",
                "cannot reach a majority of the hosts");
        Await.untilAsserted(() -> {
            synchronized (log) {
                assertThat(log.list)
                        .extracting(ILoggingEvent::getFormattedMessage)
                        .anyMatch(line -> line.matches("group \"carts/1\": \\w+ stepped down.*"));
            }
        });
    }

    private void stopAFollower() {
        stop(hosts.values().stream()
                .map(Running::host)
                .filter(host -> host.replica("carts/1")
                        .filter(replica -> !replica.isLeader())
                        .isPresent())
                .findAny()
                .orElseThrow()
                .id());
    }

    private void start(String zone) throws Exception {
        MemberObserver observer = new MemberObserver();
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(folder.resolve(zone))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(40))
                .tickInterval(Duration.ofMillis(50))
                .storageObserver(observer)
                .listener(observer)
                .zone(zone)
                .shards("carts", CART, 3)
                .group(Store.GROUP, Store.TYPE.replicas(3));
        RaftHost host = (hosts.isEmpty() ? builder : builder.join(any().raftAddress())).start();
        Running running = new Running(
                host,
                Store.builder().on(host),
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
                new StatusPage(host, observer));
        hosts.put(host.id(), running);
        new RaftMetrics(host, observer).bindTo(running.registry);
        new StoreMetrics(running.store).bindTo(running.registry);
        awaitPage("\"zoneAtRisk\"");
    }

    private void stop(long id) {
        Running running = hosts.remove(id);
        running.store.close();
        running.host.close();
    }

    private RaftHost any() {
        return hosts.firstEntry().getValue().host;
    }

    private void awaitPage(String... parts) {
        StatusPage page = hosts.firstEntry().getValue().page;
        Await.untilAsserted(() -> assertThat(page.get(StatusPage.DATA).join().body())
                .contains(parts)
                .doesNotContain("The leader is", " leads\""));
    }

    /** Sums the hosts' numbers of led groups over the series whose labels contain the given text. */
    private static int leaders(String scrapes, String labelText) {
        return Pattern.compile("(?m)^coracle_groups_leading\\S*" + labelText + "\\S* (\\d)")
                .matcher(scrapes)
                .results()
                .mapToInt(led -> Integer.parseInt(led.group(1)))
                .sum();
    }

    private static Pattern positive(String metric) {
        return Pattern.compile("(?m)^" + metric + "(\\{.*})? [1-9]");
    }

    private List<String> scrapesWith(String... positiveMetrics) {
        return scrapes(all -> assertThat(positiveMetrics)
                .allMatch(metric -> positive(metric).matcher(all).find()));
    }

    /** The first round of scrapes whose joined text passes some assertions. */
    private List<String> scrapes(Consumer<String> assertions) {
        List<String> scrapes = new ArrayList<>();
        Await.untilAsserted(() -> {
            scrapes.clear();
            hosts.values().forEach(each -> scrapes.add(each.registry.scrape()));
            assertions.accept(String.join("", scrapes));
        });
        return scrapes;
    }
}
