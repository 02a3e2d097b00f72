package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.junit.RaftClusterExtension;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class MonitoringEndpointsTest {
    /** In the order in which the members start. */
    private final List<Sum> machines = new ArrayList<>();

    @RegisterExtension
    final RaftClusterExtension<Long, Long, Sum> cluster = RaftClusterExtension.of(
            () -> {
                Sum machine = new Sum();
                machines.add(machine);
                return machine;
            },
            Codec.int64(),
            Codec.int64());

    private static MonitoringEndpoints endpoints(Raft<?, ?, ?> member) {
        return new MonitoringEndpoints(member, () -> "coracle_elections_total 1\n");
    }

    @Test
    @Timeout(120)
    void aMemberWithoutAMajorityLivesAndIsNotReady() {
        cluster.leader();
        cluster.awaitSameState();
        Raft<Long, Long, Sum> last = cluster.any();
        MonitoringEndpoints endpoints = endpoints(last);
        assertThat(endpoints.get("/health/ready").status()).isEqualTo(200);

        cluster.members().stream().filter(member -> member != last).forEach(cluster::stop);
        assertThat(awaitReadiness(endpoints, 503)).isEqualTo("the member knows no leader\n");
        assertThat(endpoints.get("/health/live").status()).isEqualTo(200);
    }

    @Test
    @Timeout(120)
    void aMemberFarBehindIsNotReadyAndSaysSoWhileItsStateMachineIsBusy() {
        Raft<Long, Long, Sum> leader = cluster.leader();
        cluster.awaitSameState();
        Raft<Long, Long, Sum> follower = cluster.members().stream()
                .filter(member -> member != leader)
                .findFirst()
                .orElseThrow();
        MonitoringEndpoints endpoints = new MonitoringEndpoints(follower, () -> "", 10);
        synchronized (machines.get(cluster.members().indexOf(follower)).gate) {
            for (long i = 0; i < 20; i++) {
                leader.propose(i).join();
            }
            assertThat(awaitReadiness(endpoints, 503)).contains("entries behind", "10");
        }
        assertThat(awaitReadiness(endpoints, 200)).isEqualTo("the member is ready\n");
    }

    private static String awaitReadiness(MonitoringEndpoints endpoints, int status) {
        MonitoringEndpoints.Response ready = endpoints.get("/health/ready");
        while (ready.status() != status) {
            Thread.onSpinWait();
            ready = endpoints.get("/health/ready");
        }
        return ready.body();
    }

    @Test
    void aStoppedMemberDoesNotLive() {
        Raft<Long, Long, Sum> member = cluster.any();
        MonitoringEndpoints endpoints = endpoints(member);
        cluster.stop(member);
        assertThat(endpoints.get("/health/live"))
                .isEqualTo(new MonitoringEndpoints.Response(
                        503, "text/plain; charset=utf-8", "the member has stopped: it was closed\n"));
        assertThat(endpoints.get("/metrics").status()).isEqualTo(200);
        assertThat(endpoints.get("/health/ready").status()).isEqualTo(503);
    }

    @Test
    void servesMetricsAndRefusesOtherPaths() {
        MonitoringEndpoints endpoints = endpoints(cluster.any());
        assertThat(endpoints.get("/metrics"))
                .isEqualTo(new MonitoringEndpoints.Response(
                        200, "text/plain; version=0.0.4; charset=utf-8", "coracle_elections_total 1\n"));
        assertThat(endpoints.get("/health").status()).isEqualTo(404);
        assertThat(endpoints.get("/health").body()).contains("/health/live", "/health/ready", "/metrics");
        assertThatThrownBy(() -> new MonitoringEndpoints(cluster.any(), () -> "", -1))
                .hasMessage("maxLag: -1 must not be negative");
    }
}
