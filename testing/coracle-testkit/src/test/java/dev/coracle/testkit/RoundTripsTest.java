package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftClient;
import dev.coracle.ValueStateMachine;
import dev.coracle.store.Store;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the network round trips of each kind of request in virtual time. The guide lists the same numbers. */
@Tag("slow")
class RoundTripsTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration ROUND_TRIP = Duration.ofMillis(30);

    private static final class Sum extends ValueStateMachine<Long, Long, Long>
            implements QueryableStateMachine<Long, Long> {
        Sum() {
            super(0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum + number));
        }

        @Override
        public Long query(Long unused) {
            return value();
        }
    }

    private SimulationEnvironment world;

    private void addDistance(SimulationEnvironment environment) {
        world = environment;
        world.network().conditions().minDelayNanos = ROUND_TRIP.toNanos() / 2;
    }

    /** Returns the whole round trips that a request takes, once an earlier one has opened the connections. */
    private double roundTrips(Runnable request) {
        request.run();
        world.run(ROUND_TRIP.multipliedBy(3));
        long begin = world.time().toNanos();
        request.run();
        // Count in halves, so that one more message in either direction shows.
        return Math.floor(2.0 * (world.time().toNanos() - begin) / ROUND_TRIP.toNanos()) / 2;
    }

    private double roundTripsOf(Supplier<CompletableFuture<?>> request) {
        return roundTrips(() -> request.get().join());
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "5, 2"})
    void requestsOfMembersAndClients(int voters, double followerRead) {
        try (var cluster = new SimulatedCluster<Long, Long>(1, Sum::new, Codec.int64(), Codec.int64(), b -> b)) {
            IntStream.range(0, voters).forEach(host -> cluster.addHost());
            IntStream.range(0, voters).forEach(host -> cluster.startFirst(host, voters));
            RaftClient<Long, Long> client = cluster.openClient();
            client.propose(1L, LIMIT).join();
            cluster.run(Duration.ofSeconds(1));
            var leader = cluster.member(cluster.leader(), Sum.class);
            var follower = cluster.member((cluster.leader() + 1) % voters, Sum.class);
            addDistance(cluster.internals().processes());

            assertThat(roundTripsOf(() -> leader.propose(1L))).isEqualTo(1);
            assertThat(roundTripsOf(() -> follower.propose(1L))).isEqualTo(2);
            assertThat(roundTripsOf(() -> client.propose(1L))).isEqualTo(2);
            assertThat(roundTripsOf(() -> leader.read(Sum::value))).isEqualTo(1);
            assertThat(roundTripsOf(() -> leader.query(0L, LIMIT))).isEqualTo(1);
            assertThat(roundTripsOf(() -> follower.read(Sum::value))).isEqualTo(followerRead);
            assertThat(roundTripsOf(() -> follower.query(0L, LIMIT))).isEqualTo(followerRead);
            assertThat(roundTripsOf(() -> client.query(0L))).isEqualTo(2);
            assertThat(roundTripsOf(
                            () -> client.withConsistency(Consistency.STALE).query(0L)))
                    .isEqualTo(1);
            assertThat(roundTripsOf(() -> follower.read(Consistency.STALE, Sum::value)))
                    .isZero();
        }
    }

    @Test
    void requestsOfHostsAndTheirStore() {
        var type = GroupType.of("sums", name -> new Sum(), Codec.int64(), Codec.int64());
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> {}).store()) {
            hosts.shards("sums", type, 3, Codec.int64(), Codec.int64());
            IntStream.range(0, 3).forEach(hosts::start);
            assertThat(hosts.runUntil(() -> IntStream.range(0, 3).allMatch(host -> hosts.host(host) != null), LIMIT))
                    .isTrue();
            hosts.run(Duration.ofSeconds(3));
            addDistance(hosts.processes());

            for (int host = 0; host < 3; host++) {
                for (String shard : List.of("sums/0", "sums/1", "sums/2")) {
                    RaftClient<Long, Long> client = hosts.host(host).client(shard, type);
                    assertThat(roundTripsOf(() -> client.propose(1L))).isEqualTo(hosts.leader(shard) == host ? 1 : 2);
                    assertThat(roundTripsOf(() -> client.query(0L))).isEqualTo(1);
                }
                Store store = hosts.openStore(host);
                var map = store.map("prices", Codec.int64());
                assertThat(roundTrips(() -> map.put("tea", 1L))).isEqualTo(hosts.leader(Store.GROUP) == host ? 1 : 2);
                assertThat(roundTrips(() -> map.get("tea"))).isEqualTo(1);
            }
        }
    }

    /** A busy leader delays its commit updates, but a follower's read must not wait for one. */
    @Test
    void concurrentWritesDoNotDelayAFollowersRead() {
        var type = GroupType.of("sums", name -> new Sum(), Codec.int64(), Codec.int64());
        try (SimulatedHosts hosts = new SimulatedHosts(1, 3, builder -> {})) {
            hosts.group("sum", type, Codec.int64(), Codec.int64());
            IntStream.range(0, 3).forEach(hosts::start);
            assertThat(hosts.runUntil(() -> IntStream.range(0, 3).allMatch(host -> hosts.host(host) != null), LIMIT))
                    .isTrue();
            hosts.run(Duration.ofSeconds(3));
            var leader = hosts.host(hosts.leader("sum")).replica("sum", type).orElseThrow();
            var follower = hosts.host((hosts.leader("sum") + 1) % 3)
                    .replica("sum", type)
                    .orElseThrow();
            addDistance(hosts.processes());

            List<CompletableFuture<Long>> latencies = new ArrayList<>();
            for (int i = 0; i < 2000; i++) {
                if (i % 100 == 0) {
                    var unused = leader.propose(1L);
                }
                long begin = world.time().toNanos();
                latencies.add(follower.read(sum -> world.time().toNanos() - begin));
                hosts.run(Duration.ofNanos(200_000));
            }
            hosts.run(Duration.ofSeconds(1));

            assertThat(latencies).map(CompletableFuture::join).allMatch(nanos -> nanos < 1.15 * ROUND_TRIP.toNanos());
        }
    }
}
