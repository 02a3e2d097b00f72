package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.ValueStateMachine;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OperatorTest {
    /** Otherwise a trial of the {@link Availability} would do without a voter that it needs, and blame the cluster. */
    @Test
    void aLostDiskDoesNotCountAgainstTheMemberThatJoinsInItsPlace() {
        try (SimulatedCluster<Long, Long> cluster =
                new SimulatedCluster<>(1, Last::new, Codec.int64(), Codec.int64(), builder -> builder)) {
            for (int host = 0; host < 3; host++) {
                cluster.addHost();
            }
            Operator operator = new Operator(cluster, 3);
            IntStream.range(0, 3).forEach(operator::start);
            assertThat(cluster.runUntil(operator::isWhole, Simulation.CALM)).isTrue();
            long lost = cluster.id(1);

            assertThat(new DiskFaults(cluster, operator).lose(1)).isTrue();
            assertThat(operator.hasSoundDisk(1)).isFalse();

            operator.comesBackInPlace(1, true);
            operator.start(1);
            assertThat(cluster.runUntil(() -> cluster.id(1) != lost, Simulation.CALM))
                    .isTrue();
            assertThat(operator.hasSoundDisk(1)).isTrue();
        }
    }

    private static final class Last extends ValueStateMachine<Long, Long, Long> {
        Last() {
            super(0L, Codec.int64(), (old, number) -> new Next<>(number, number));
        }
    }
}
