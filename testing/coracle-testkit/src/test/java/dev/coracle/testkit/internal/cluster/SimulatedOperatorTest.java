package dev.coracle.testkit.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.ValueStateMachine;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.internal.nemesis.AvailabilityCheck;
import dev.coracle.testkit.internal.nemesis.DataLossFaults;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SimulatedOperatorTest {
    /** Otherwise an {@link AvailabilityCheck} would leave out a voter that it needs, and blame the cluster. */
    @Test
    void aLostDiskDoesNotCountAgainstTheMemberThatJoinsInItsPlace() {
        SimulationEnvironment processes = new SimulationEnvironment(1);
        try (SingleGroupCluster<Long, Long> cluster = new SingleGroupCluster<>(
                processes, Codec.int64(), Codec.int64(), host -> new Last(), builder -> builder)) {
            for (int host = 0; host < 3; host++) {
                processes.addHost();
            }
            SimulatedOperator operator = new SimulatedOperator(cluster, 3);
            IntStream.range(0, 3).forEach(operator::start);
            assertThat(processes.runUntil(operator::isHealthy, Simulation.CALM)).isTrue();
            long lost = cluster.id(1);

            assertThat(new DataLossFaults(cluster, operator).lose(1)).isTrue();
            assertThat(operator.hasIntactDisk(1)).isFalse();

            operator.rejoinAtOnce(1, true);
            operator.start(1);
            assertThat(processes.runUntil(() -> cluster.id(1) != lost, Simulation.CALM))
                    .isTrue();
            assertThat(operator.hasIntactDisk(1)).isTrue();
        }
    }

    private static final class Last extends ValueStateMachine<Long, Long, Long> {
        Last() {
            super(0L, Codec.int64(), (old, number) -> new Next<>(number, number));
        }
    }
}
