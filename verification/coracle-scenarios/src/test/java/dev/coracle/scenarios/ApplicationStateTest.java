package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.SimulatedHosts;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Leadership while applications are starting or stopping. */
@Tag("slow")
class ApplicationStateTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration SETTLE = Duration.ofSeconds(2);

    private static SimulatedCluster<String, String> start(long seed, boolean running) {
        var cluster = new SimulatedCluster<String, String>(
                seed,
                RegisterStateMachine::new,
                Codec.utf8(),
                Codec.utf8(),
                builder -> builder.segmentBytes(16_384).applicationRunning(running));
        IntStream.range(0, 3).forEach(host -> cluster.addHost());
        IntStream.range(0, 3).forEach(host -> cluster.startFirst(host, 3));
        assertThat(cluster.runUntil(() -> cluster.leader() >= 0, LIMIT)).isTrue();
        cluster.run(SETTLE);
        return cluster;
    }

    @Test
    void theLeaderStaysUntilAnotherMembersApplicationRuns() {
        try (var cluster = start(1, false)) {
            assertThat(cluster.member(0).propose("add items 2").join()).isEqualTo("2");
            assertThat(cluster.elections()).isEqualTo(1);

            int follower = (cluster.leader() + 1) % 3;
            cluster.member(follower).setApplicationRunning(true).join();
            cluster.run(SETTLE);
            assertThat(cluster.leader()).isEqualTo(follower);

            cluster.member(follower).setApplicationRunning(false).join();
            cluster.run(SETTLE);
            assertThat(cluster.elections()).isEqualTo(2);
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void aMemberWhoseApplicationRunsWinsTheNextElection(int seed) {
        try (var cluster = start(seed, true)) {
            int leader = cluster.leader();
            int starting = (leader + 1 + seed % 2) % 3;
            int elections = cluster.elections();
            cluster.member(starting).setApplicationRunning(false).join();
            switch (seed % 3) {
                case 0 -> cluster.crash(leader);
                case 1 -> cluster.kill(leader);
                default -> cluster.member(leader).setApplicationRunning(false).join();
            }
            cluster.run(SETTLE);
            assertThat(cluster.leader()).isEqualTo(3 - leader - starting);
            assertThat(cluster.elections()).isEqualTo(elections + 1);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aLeavingLeaderSkipsAStartingMember(int offset) {
        try (var cluster = start(1, false)) {
            int leader = cluster.leader();
            int running = (leader + offset) % 3;
            cluster.member(leader).setApplicationRunning(true).join();
            cluster.member(running).setApplicationRunning(true).join();
            var unused = cluster.member(leader).leave();
            cluster.run(SETTLE);
            assertThat(cluster.leader()).isEqualTo(running);
            assertThat(cluster.elections()).isEqualTo(2);
        }
    }

    @Test
    void aStoppingLeaderHandsOverAfterAnotherTransferHasFailed() {
        try (var cluster = start(1, true)) {
            int leader = cluster.leader();
            long unreachable = cluster.member((leader + 1) % 3).id();
            cluster.crash((leader + 1) % 3);
            var unused = cluster.member(leader).transferLeadership(unreachable);
            cluster.run(Duration.ofMillis(20));

            cluster.member(leader).setApplicationRunning(false).join();

            assertThat(cluster.leader()).isEqualTo((leader + 2) % 3);
        }
    }

    @Test
    void aHostReceivesLeadershipsOnlyWhileItsApplicationRuns() {
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> builder.applicationRunning(false))) {
            hosts.shards(
                    "carts",
                    GroupType.of("registers", name -> new RegisterStateMachine(), Codec.utf8(), Codec.utf8()),
                    3,
                    Codec.utf8(),
                    Codec.utf8());
            IntStream.range(0, 3).forEach(hosts::start);
            hosts.run(SETTLE);
            hosts.host(0).setApplicationRunning(true).join();
            hosts.run(SETTLE);
            assertThat(leaders(hosts)).containsOnly(0);
            assertThat(hosts.host(1).balanceLeaders().join()).isZero();

            hosts.host(1).setApplicationRunning(true).join();
            for (int restart = 0; restart < 2; restart++) {
                hosts.host(2).setApplicationRunning(true).join();
                hosts.run(SETTLE);
                assertThat(leaders(hosts)).containsExactlyInAnyOrder(0, 1, 2);
                hosts.host(2).setApplicationRunning(false).join();
                assertThat(leaders(hosts)).containsOnly(0, 1);
            }
        }
    }

    private static List<Integer> leaders(SimulatedHosts hosts) {
        return IntStream.range(0, 3)
                .mapToObj(shard -> hosts.leader("carts/" + shard))
                .toList();
    }
}
