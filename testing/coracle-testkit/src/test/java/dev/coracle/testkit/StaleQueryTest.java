package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.ValueStateMachine;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the stale queries of clients in situations that the random simulations do not create. */
class StaleQueryTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Amount NONE = new Amount(0);

    record Amount(long cents) {}

    record Other(String text) {}

    /** The state machines that have served a query. */
    private final List<Sum> served = new ArrayList<>();

    /** A query for a negative amount never finishes. */
    private final class Sum extends ValueStateMachine<Amount, Amount, Long>
            implements QueryableStateMachine<Amount, Amount> {
        Sum() {
            super(0L, Codec.int64(), (sum, amount) -> new Next<>(sum + amount.cents, new Amount(sum + amount.cents)));
        }

        @Override
        public Amount query(Amount unused) {
            return new Amount(value());
        }

        @Override
        public CompletableFuture<Amount> queryAsync(Amount query, Duration timeLeft) {
            served.add(this);
            return query.cents < 0 ? new CompletableFuture<>() : CompletableFuture.completedFuture(query(query));
        }
    }

    private SimulatedCluster<Amount, Amount> start() {
        Codec<Amount> codec = Codec.records(Amount.class);
        var cluster = new SimulatedCluster<Amount, Amount>(1, Sum::new, codec, codec, builder -> builder);
        IntStream.range(0, 3).forEach(host -> cluster.addHost());
        IntStream.range(0, 3).forEach(host -> cluster.startFirst(host, 3));
        cluster.openClient().propose(new Amount(7), LONG).join();
        cluster.run(Duration.ofSeconds(1));
        return cluster;
    }

    @Test
    void aNewClientComparesItsRecordsWithoutALeader() {
        try (var cluster = start()) {
            cluster.kill(0);
            cluster.kill(1);
            cluster.run(Duration.ofSeconds(1));
            RaftClient<Amount, Amount> client = cluster.openClient();

            assertThat(client.withConsistency(Consistency.STALE).query(NONE).join())
                    .isEqualTo(new Amount(7));
            assertThat(failureOf(client.query(NONE)).kind()).isEqualTo(RaftException.Kind.NO_LEADER);
        }
    }

    @Test
    void clientsSpreadOverTheMembersAndEachStaysWithOne() {
        try (var cluster = start()) {
            List<Sum> chosen = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                served.clear();
                try (var stale = cluster.openClient().withConsistency(Consistency.STALE)) {
                    for (int query = 0; query < 3; query++) {
                        stale.query(NONE).join();
                        cluster.run(Duration.ofMillis(600));
                    }
                }
                assertThat(served).hasSize(3).containsOnly(served.get(0));
                chosen.add(served.get(0));
            }
            assertThat(chosen.stream().distinct()).hasSize(3);
        }
    }

    @Test
    @Tag("slow")
    void clientsSpreadAgainAfterARollingRestart() {
        try (var cluster = start()) {
            List<RaftClient<Amount, Amount>> clients = staleClients(cluster);
            for (int host = 0; host < 3; host++) {
                cluster.close(host);
                poll(cluster, clients, 3);
                cluster.startFirst(host, 3);
                poll(cluster, clients, 3);
            }
            assertThat(servingMembers(clients)).hasSizeLessThan(3);
            poll(cluster, clients, 320);
            assertThat(servingMembers(clients)).hasSize(3);
        }
    }

    @Test
    @Tag("slow")
    void noClientLeavesAHealthyMemberForOneWithoutALeader() {
        try (var cluster = start()) {
            List<RaftClient<Amount, Amount>> clients = staleClients(cluster);
            for (int host = 1; host < 3; host++) {
                cluster.cut(0, host);
                cluster.cut(host, 0);
            }
            poll(cluster, clients, 10);
            served.clear();
            poll(cluster, clients, 320);
            assertThat(served.stream().distinct()).hasSize(2);
        }
    }

    private static List<RaftClient<Amount, Amount>> staleClients(SimulatedCluster<Amount, Amount> cluster) {
        return IntStream.range(0, 12)
                .mapToObj(client -> cluster.openClient().withConsistency(Consistency.STALE))
                .toList();
    }

    /** Lets each client send a query every second, and ignores the outcomes. */
    private static void poll(
            SimulatedCluster<Amount, Amount> cluster, List<RaftClient<Amount, Amount>> clients, int seconds) {
        for (int second = 0; second < seconds; second++) {
            for (RaftClient<Amount, Amount> client : clients) {
                var unused = client.query(NONE);
                cluster.run(Duration.ofSeconds(1).dividedBy(clients.size()));
            }
        }
    }

    private List<Sum> servingMembers(List<RaftClient<Amount, Amount>> clients) {
        served.clear();
        clients.forEach(client -> client.query(NONE).join());
        return served.stream().distinct().toList();
    }

    @Test
    void aQueryThatTimesOutOrLosesItsMemberIsNotRetried() {
        try (var cluster = start()) {
            RaftClient<Amount, Amount> stale = cluster.openClient().withConsistency(Consistency.STALE);
            assertThat(failureOf(stale.query(new Amount(-1))).kind()).isEqualTo(RaftException.Kind.TIMED_OUT);
            assertThat(served).hasSize(1);

            CompletableFuture<Amount> lost = stale.poll(new Amount(-1), LONG);
            cluster.runUntil(() -> served.size() == 2, LONG);
            cluster.kill(IntStream.range(0, 3)
                    .filter(host -> cluster.member(host, Sum.class)
                            .read(served.get(1)::equals)
                            .join())
                    .findFirst()
                    .orElseThrow());

            assertThat(failureOf(lost).kind()).isEqualTo(RaftException.Kind.UNKNOWN);
            assertThat(served).hasSize(2);
            assertThat(stale.query(NONE).join()).isEqualTo(new Amount(7));
        }
    }

    @Test
    void aMapChecksItsRecordsWithoutAMajority() {
        try (SimulatedStore store = new SimulatedStore(1, 3, Duration.ofSeconds(10))) {
            store.member(0).map("prices", Codec.records(Amount.class)).put("tea", new Amount(3));
            store.cluster().run(Duration.ofSeconds(1));
            store.cluster().kill(0);
            store.cluster().kill(1);
            store.cluster().run(Duration.ofSeconds(1));

            for (var process : List.of(store.member(2), store.connect())) {
                StoreMap<Amount> prices = process.map("prices", Codec.records(Amount.class));
                assertThat(prices.withConsistency(Consistency.STALE).get("tea")).contains(new Amount(3));
                assertThatThrownBy(() -> prices.get("tea")).isInstanceOf(RaftException.class);
                assertThatThrownBy(() -> process.map("prices", Codec.records(Other.class))
                                .withConsistency(Consistency.STALE)
                                .get("tea"))
                        .isInstanceOf(StoreException.class);
            }
        }
    }

    private static RaftException failureOf(CompletableFuture<?> query) {
        return query.handle((result, failure) -> RaftException.of(failure)).join();
    }
}
