package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Proposer;
import dev.coracle.RaftClient;
import dev.coracle.ValueStateMachine;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures the time from the end of the leader's process to the next acknowledged write, with an election timeout of
 * one second.
 */
class FastFailoverTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static ValueStateMachine<Long, Long, Long> sum() {
        return new ValueStateMachine<>(
                0L, Codec.int64(), (sum, number) -> new ValueStateMachine.Next<>(sum + number, sum + number));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void aWriteSucceedsWithinThreeTenthsOfAnElectionTimeout(long seed) {
        try (SimulatedCluster<Long, Long> cluster = new SimulatedCluster<>(
                seed,
                FastFailoverTest::sum,
                Codec.int64(),
                Codec.int64(),
                builder -> builder.tickInterval(Duration.ofMillis(100)))) {
            for (int host = 0; host < 3; host++) {
                cluster.addHost();
            }
            for (int host = 0; host < 3; host++) {
                cluster.startFirst(host, 3);
            }
            assertThat(cluster.runUntil(() -> cluster.leader() >= 0, LONG)).isTrue();
            RaftClient<Long, Long> client = cluster.openClient();
            assertThat(cluster.runUntilDone(client.propose(1L), LONG)).isTrue();
            cluster.run(Duration.ofSeconds(2));
            int leader = cluster.leader();
            Proposer<Long, Long> caller = seed % 2 == 0 ? client : cluster.member((leader + 1) % 3);

            cluster.kill(leader);
            CompletableFuture<Long> write = caller.propose(1L);

            assertThat(cluster.runUntilDone(write, Duration.ofMillis(300))).isTrue();
            assertThat(write).isCompletedWithValue(2L);
            client.close();
        }
    }
}
