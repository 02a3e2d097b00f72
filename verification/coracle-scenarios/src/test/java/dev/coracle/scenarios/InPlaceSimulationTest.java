package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.state.checkpoint.InPlaceStateMachineLifecycle;
import dev.coracle.node.Disk;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.SimulatedCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates state machines whose files survive a clean restart. */
@Tag("slow")
class InPlaceSimulationTest {
    private static final int FACTOR = Integer.getInteger("coracle.files.factor", 1);

    /** An application's state machine on real files. */
    private static final class OwnSum implements InPlaceStateMachine<Long, Long> {
        private FileSum sum;

        @Override
        public void open(Path directory) {
            sum = new FileSum(directory);
        }

        @Override
        public Long apply(Long number) {
            return sum.apply(number);
        }

        @Override
        public PinnedState snapshot() {
            return sum.snapshot();
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum.restore(in);
        }

        @Override
        public void close() {
            sum = null;
        }
    }

    @Test
    void anApplicationsStateMachineRunsOnRealFiles() {
        try (var cluster = new SimulatedCluster<>(1, OwnSum::new, Codec.int64(), Codec.int64(), settings -> settings)) {
            int host = cluster.addHost();
            for (long sum = 1; sum <= 3; sum++) {
                cluster.startFirst(host, 1);
                assertThat(cluster.runUntil(() -> cluster.member(host) != null, Duration.ofMinutes(1)))
                        .isTrue();
                assertThat(cluster.member(host).propose(1L).join()).isEqualTo(sum);
                cluster.member(host).snapshot().join();
                cluster.crash(host);
            }
        }
    }

    @Test
    void theSnapshotsOfANewReplicaSurviveAPowerCut() throws Exception {
        SimDisk disk = new SimDisk();
        Disk files = disk.process();
        Path replica = Path.of("/data/groups/1");
        files.createDurably(replica.getParent());
        OwnSum machine = new OwnSum();
        new InPlaceStateMachineLifecycle(
                        machine, machine, files, replica, List::of, () -> CodecSchema.EMPTY, new MemberLogger(""))
                .beginEmpty();
        files.createDurably(replica.resolve("snap"));

        disk.crashKeeping(change -> false);

        assertThat(disk.process().exists(replica.resolve("snap"))).isTrue();
    }

    @Test
    void eachCommandIsAppliedOnceThroughPowerCutsAroundCleanRestarts() {
        long seeds = 10L * FACTOR;
        long reused = LongStream.rangeClosed(1, seeds)
                .peek(seed -> System.out.println("CleanRestartScenario: seed " + seed))
                .map(CleanRestartScenario::run)
                .sum();
        assertThat(reused).isGreaterThan(2 * seeds);
    }

    @Test
    void membersAndHostsAgreeUnderAllFaults() {
        LongStream.rangeClosed(1, 4L * FACTOR).forEach(Scenarios.ofRegistersInPlace()::run);
    }
}
