package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.StateMachine;
import dev.coracle.Verification;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class VerificationUnderLoadTest {
    private static final Duration LONG = Duration.ofMinutes(1);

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

    private static SimulatedCluster<Long, Long> start() {
        var cluster = new SimulatedCluster<>(
                1, Sum::new, Codec.int64(), Codec.int64(), builder -> builder.snapshotEntries(1));
        IntStream.range(0, 3).forEach(host -> cluster.addHost());
        IntStream.range(0, 3).forEach(host -> cluster.startFirst(host, 3));
        cluster.run(Duration.ofSeconds(3));
        load(cluster);
        return cluster;
    }

    private static void load(SimulatedCluster<Long, Long> cluster) {
        var unused = cluster.member(0).propose(1L);
        cluster.after(Duration.ofMillis(5), () -> load(cluster));
    }

    /** The simulated cluster fails this test if a member pins a second state while the first is still pinned. */
    @Test
    void verificationsAndConstantSnapshotsTakeTurns() {
        try (var cluster = start()) {
            long previous = 0;
            for (int i = 0; i < 10; i++) {
                Verification result = cluster.member(i % 3).verify(LONG).join();
                assertThat(result.problems()).isEmpty();
                assertThat(result.pinningChecked()).isTrue();
                assertThat(cluster.member(2).status().snapshotIndex()).isGreaterThanOrEqualTo(previous);
                previous = result.index();
            }
        }
    }
}
