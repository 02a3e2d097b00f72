package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.RaftStatus;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadinessTest {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final class Nothing implements StateMachine<String, Void> {
        @Override
        public Void apply(String command) {
            return null;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void aMemberThatNeedsASnapshotIsReadyOnlyWhenItHasIt() {
        try (SimulatedCluster<String, Void> cluster = new SimulatedCluster<>(
                5,
                Nothing::new,
                Codec.utf8(),
                Codec.nothing(),
                builder -> builder.segmentBytes(16_384).catchUpEntries(0))) {
            List<Integer> hosts = List.of(cluster.addHost(), cluster.addHost(), cluster.addHost());
            hosts.forEach(host -> cluster.startFirst(host, 3));
            cluster.run(Duration.ofSeconds(2));
            int leader = cluster.leader();
            int away = (leader + 1) % 3;
            cluster.crash(away);
            for (int i = 0; i < 50; i++) {
                cluster.member(leader).propose("x").join();
                assertThat(cluster.member(leader).status().isReady()).isTrue();
                assertThat(cluster.member((leader + 2) % 3).status().isReady()).isTrue();
            }
            long index = cluster.member(leader).snapshot().join();

            cluster.startFirst(away, 3);
            assertThat(cluster.runUntil(() -> cluster.member(away) != null, PATIENCE))
                    .isTrue();
            Duration end = cluster.time().plus(PATIENCE);
            RaftStatus status = cluster.member(away).status();
            while (!status.isReady() && cluster.time().compareTo(end) < 0) {
                cluster.run(Duration.ofNanos(100_000));
                status = cluster.member(away).status();
            }

            assertThat(status.isReady()).isTrue();
            assertThat(status.applied()).as("%s", status).isGreaterThanOrEqualTo(index);
        }
    }

    @Test
    void aJoinerIsReadyOnlyWithItsVote() {
        try (SimulatedCluster<String, Void> cluster = new SimulatedCluster<>(
                5, Nothing::new, Codec.utf8(), Codec.nothing(), builder -> builder.segmentBytes(16_384))) {
            List.of(cluster.addHost(), cluster.addHost(), cluster.addHost())
                    .forEach(host -> cluster.startFirst(host, 3));
            cluster.run(Duration.ofSeconds(1));
            cluster.crash(2);
            int joiner = cluster.addHost();
            cluster.startJoining(joiner, List.of(0, 1));
            cluster.runUntil(() -> cluster.member(joiner) != null, PATIENCE);

            assertThat(cluster.member(joiner).status().activity().unreadyReason())
                    .contains("does not vote yet");

            cluster.startFirst(2, 3);
            cluster.run(Duration.ofSeconds(3));
            assertThat(cluster.member(joiner).status().isReady()).isTrue();
        }
    }
}
