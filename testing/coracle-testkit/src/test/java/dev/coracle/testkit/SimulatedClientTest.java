package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClientSession;
import dev.coracle.Codec;
import dev.coracle.RaftClient;
import dev.coracle.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a remote client while leaders crash or are cut off, and answers get lost. */
class SimulatedClientTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    /** A state machine that adds up all its commands. */
    private static final class Sum implements StateMachine<Long, Long> {
        private long sum;

        @Override
        public Long apply(Long number) {
            sum += number;
            return sum;
        }

        @Override
        public PinnedState snapshot() {
            long pinned = sum;
            return out -> new DataOutputStream(out).writeLong(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = new DataInputStream(in).readLong();
        }
    }

    /** Repairs the previous fault, and injects a random new one into the leader. */
    private static void disturb(SimulatedCluster<Long, Long> cluster, SplittableRandom random) {
        cluster.mend();
        for (int host = 0; host < 3; host++) {
            if (!cluster.isUp(host)) {
                cluster.startFirst(host, 3);
            }
        }
        int leader = cluster.leader();
        if (leader >= 0) {
            switch (random.nextInt(3)) {
                case 0 -> cluster.crash(leader);
                // The client still reaches the leader, which has lost contact with the other members.
                case 1 -> cluster.isolate(leader);
                default -> cluster.pause(leader, Duration.ofMillis(random.nextInt(500)));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("slow")
    void eachCommandOfASessionIsAppliedOnce(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        try (SimulatedCluster<Long, Long> cluster = new SimulatedCluster<>(
                seed, Sum::new, Codec.int64(), Codec.int64(), builder -> builder.snapshotEntries(20))) {
            for (int host = 0; host < 3; host++) {
                cluster.addHost();
            }
            for (int host = 0; host < 3; host++) {
                cluster.startFirst(host, 3);
            }
            assertThat(cluster.runUntil(() -> cluster.leader() >= 0, LONG)).isTrue();
            RaftClient<Long, Long> client = cluster.openClient();
            CompletableFuture<ClientSession<Long, Long>> opened = client.openSession();
            assertThat(cluster.runUntilDone(opened, LONG)).isTrue();
            ClientSession<Long, Long> session = opened.join();
            cluster.internals().processes().network().conditions().lost = 20;
            for (long i = 1; i <= 40; i++) {
                CompletableFuture<Long> done = session.propose(1L, LONG);
                if (random.nextInt(4) == 0) {
                    cluster.after(Duration.ofMillis(random.nextInt(20)), () -> disturb(cluster, random));
                }
                assertThat(cluster.runUntilDone(done, LONG)).as("command %d", i).isTrue();
                assertThat(done).as("seed %d", seed).isCompletedWithValue(i);
            }
            client.close();
        }
    }
}
