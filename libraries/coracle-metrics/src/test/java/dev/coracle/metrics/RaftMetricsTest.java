package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.Raft;
import dev.coracle.RaftStatus;
import dev.coracle.junit.RaftClusterExtension;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RaftMetricsTest {
    private static final Pattern METRIC = Pattern.compile("\\b(?:etcd|coracle)_\\w+");

    /** In the order in which the members start. */
    private final List<MemberObserver> observers = new ArrayList<>();

    @RegisterExtension
    final RaftClusterExtension<Long, Long, Sum> cluster = RaftClusterExtension.of(
                    Sum::new, Codec.int64(), Codec.int64())
            .with(builder -> {
                MemberObserver observer = new MemberObserver();
                observers.add(observer);
                // A busy machine shall not have another leader in the middle of a test.
                builder.storageObserver(observer).listener(observer).electionTicks(50);
                builder.commandCheck(summand -> {
                    if (summand < 0) {
                        throw new CommandRefusedException("it is negative");
                    }
                });
            });

    private final Map<Raft<?, ?, ?>, PrometheusMeterRegistry> registries = new LinkedHashMap<>();

    @BeforeEach
    void bind() {
        List<Raft<Long, Long, Sum>> members = cluster.members();
        for (int i = 0; i < members.size(); i++) {
            PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            new RaftMetrics(members.get(i), observers.get(i)).bindTo(registry);
            registries.put(members.get(i), registry);
        }
    }

    private Scrape scrape(Raft<?, ?, ?> member) {
        return new Scrape(registries.get(member).scrape());
    }

    @Test
    void tellWhatEachMemberDoes() {
        Raft<Long, Long, Sum> leader = cluster.leader();
        for (long i = 1; i <= 10; i++) {
            leader.propose(i).join();
        }
        leader.snapshot().join();
        cluster.awaitSameState();

        for (Raft<Long, Long, Sum> member : cluster.members()) {
            RaftStatus before = member.status();
            Scrape scrape = scrape(member);
            RaftStatus after = member.status();
            assertThat(scrape.value("etcd_server_has_leader")).isEqualTo(1);
            assertThat(scrape.value("etcd_server_is_leader")).isEqualTo(member == leader ? 1 : 0);
            assertThat(scrape.value("etcd_server_leader_changes_seen_total")).isPositive();
            assertThat(scrape.value("etcd_server_proposals_committed_total"))
                    .isBetween((double) before.commit(), (double) after.commit());
            assertThat(scrape.value("etcd_server_proposals_applied_total"))
                    .isBetween((double) before.applied(), (double) after.applied());
            // Only the leader's record of the outcomes may be pending.
            assertThat(scrape.value("etcd_server_proposals_pending")).isBetween(0.0, member == leader ? 1.0 : 0.0);
            assertThat(scrape.value("etcd_server_proposals_failed_total", "kind", "overloaded"))
                    .isZero();
            assertThat(scrape.value("coracle_voters")).isEqualTo(3);
            assertThat(Double.isNaN(scrape.value("coracle_tolerated_failures"))).isEqualTo(member != leader);
            assertThat(scrape.value("coracle_oldest_unapplied_age_seconds")).isNotNegative();
            assertThat(scrape.value("coracle_certificate_expiry_timestamp_seconds"))
                    .isNaN();
            assertThat(registries.get(member).scrape())
                    .contains("coracle_version_info{application_version=\"0\",framework_version=");
            assertThat(scrape.value("coracle_lag_entries")).isNotNegative();
            assertThat(scrape.value("coracle_log_entries"))
                    .isBetween(
                            (double) before.lastIndex() - after.snapshotIndex(),
                            (double) after.lastIndex() - before.snapshotIndex());
            assertThat(scrape.value("coracle_apply_duration_seconds")).isPositive();
            // One after the other, so that each is committed by itself.
            assertThat(scrape.value("coracle_commit_duration_seconds"))
                    .isGreaterThanOrEqualTo(member == leader ? 10 : 0);
            assertThat(scrape.value("etcd_debugging_snap_save_total_duration_seconds"))
                    .isEqualTo(member == leader ? 1 : 0);
            for (Raft<Long, Long, Sum> other : cluster.members()) {
                if (other != member) {
                    String id = Long.toUnsignedString(other.id());
                    assertThat(scrape.value("coracle_peer_silent", "member", id))
                            .isEqualByComparingTo(member == leader ? 0 : Double.NaN);
                    double lag = scrape.value("coracle_follower_lag_entries", "member", id);
                    assertThat(Double.isNaN(lag)).isEqualTo(member != leader);
                    assertThat(scrape.value("etcd_network_snapshot_send_failures", "To", id))
                            .isZero();
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void countWhatFails() {
        Raft<Long, Long, Sum> member = cluster.leader();
        long other = cluster.members().stream()
                .mapToLong(Raft::id)
                .filter(id -> id != member.id())
                .findFirst()
                .orElseThrow();
        assertThatThrownBy(() -> member.propose(-1L).join()).hasMessageContaining("negative");
        MemberObserver observer = observers.get(cluster.members().indexOf(member));
        observer.onSync(2_000_000, 100, 3);
        observer.onSnapshotWritten(1_000, 0, true);
        observer.onSnapshotSent(other, true);
        observer.onSnapshotReceived(other);
        observer.onSendFailed(other);
        observer.onReplicated(other, 1_000);

        Scrape scrape = scrape(member);
        String id = Long.toUnsignedString(other);
        assertThat(scrape.value("etcd_server_proposals_failed_total", "kind", "refused"))
                .isEqualTo(1);
        assertThat(scrape.value("etcd_network_snapshot_send_failures", "To", id))
                .isEqualTo(1);
        assertThat(scrape.value("etcd_network_snapshot_receive_success", "From", id))
                .isEqualTo(1);
        assertThat(scrape.value("coracle_peer_send_failures_total", "member", id))
                .isPositive();
        assertThat(scrape.value("coracle_peer_round_trip_seconds", "member", id))
                .isPositive();
        assertThat(scrape.value("etcd_disk_wal_fsync_duration_seconds")).isEqualTo(1);
        assertThat(scrape.value("etcd_disk_wal_write_bytes_total")).isEqualTo(100);
        assertThat(scrape.value("coracle_snapshot_save_failures_total")).isEqualTo(1);
        assertThat(scrape.value("etcd_debugging_snap_save_total_duration_seconds"))
                .isZero();
    }

    @Test
    @Tag("slow")
    void ofAStoppedMemberSayThatItHasNoLeader() {
        Raft<Long, Long, Sum> member = cluster.any();
        double committed = scrape(member).value("etcd_server_proposals_committed_total");
        cluster.stop(member);
        assertThatThrownBy(() -> member.propose(1L).join()).hasMessageContaining("closed");

        Scrape scrape = scrape(member);
        assertThat(scrape.value("etcd_server_has_leader")).isZero();
        assertThat(scrape.value("etcd_server_proposals_committed_total")).isGreaterThanOrEqualTo(committed);
        assertThat(scrape.value("coracle_lag_entries")).isNaN();
    }

    @Test
    @Tag("slow")
    void makeRoomForThoseOfAnotherMember() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        Raft<Long, Long, Sum> leader = cluster.leader();
        Raft<Long, Long, Sum> follower = cluster.members().stream()
                .filter(member -> member != leader)
                .findFirst()
                .orElseThrow();
        RaftMetrics metrics = new RaftMetrics(leader, new MemberObserver());
        metrics.bindTo(registry);
        assertThat(new Scrape(registry.scrape()).value("etcd_server_is_leader")).isEqualTo(1);
        metrics.close();
        new RaftMetrics(follower, new MemberObserver()).bindTo(registry);
        assertThat(new Scrape(registry.scrape()).value("etcd_server_is_leader")).isZero();
    }

    @Test
    @Tag("slow")
    void areAllThatTheDashboardAndTheAlertsAskFor() throws Exception {
        JsonNode dashboard;
        try (InputStream in = RaftMetrics.class.getResourceAsStream("grafana-dashboard.json")) {
            dashboard = new ObjectMapper().readTree(in);
        }
        List<String> asked = new ArrayList<>();
        List<String> expressions = new ArrayList<>(dashboard.findValuesAsText("expr"));
        expressions.add(Files.readString(AlertRulesTest.RULES));
        expressions.forEach(expression -> METRIC.matcher(expression)
                .results()
                .forEach(found -> asked.add(found.group().replaceFirst("_(bucket|sum)$", ""))));
        // Other tests look for those of the store, of hosts and of topics.
        asked.removeIf(name -> name.startsWith("coracle_store_")
                || name.startsWith("coracle_groups")
                || name.startsWith("coracle_placement_")
                || name.startsWith("coracle_effects_events"));
        assertThat(asked).hasSizeGreaterThan(20);
        assertThat(scrape(cluster.any()).names()).containsAll(asked);
    }
}
