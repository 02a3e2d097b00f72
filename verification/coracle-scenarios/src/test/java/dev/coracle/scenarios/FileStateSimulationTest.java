package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.Violation;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates state machines whose files outlive their process. */
@Tag("slow")
class FileStateSimulationTest {
    private static final int FACTOR = Integer.getInteger("coracle.files.factor", 1);

    /** Has a bug that only a surviving file reveals: it assumes that an empty snapshot meets an empty file. */
    private static final class SkipsEmptySnapshot extends FileSum {
        SkipsEmptySnapshot(Path directory) {
            super(directory);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            long sum = new DataInputStream(in).readLong();
            if (sum != 0) {
                set(sum);
            }
        }
    }

    @Test
    void noCommandIsAppliedTwiceAfterCrashesDuringAFirstStart() {
        LongStream.rangeClosed(1, 40L * FACTOR)
                .forEach(seed -> assertThatCode(() -> FirstStartScenario.run(seed))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException());
    }

    @Test
    void everyMemberGetsTheInitialStateOnDisk() {
        LongStream.rangeClosed(1, 8L * FACTOR)
                .forEach(seed -> assertThatCode(() -> InitialCheckpointScenario.run(seed))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException());
    }

    @Test
    void membersAgreeUnderAllFaults() {
        LongStream.rangeClosed(1, 4L * FACTOR).forEach(Simulation.of(() -> new FileSum.Additions(FileSum::new))::run);
    }

    @Test
    void replicasAgreeUnderAllFaults() {
        LongStream.rangeClosed(1, 2L * FACTOR)
                .forEach(Simulation.ofHosts(() -> new FileSum.Additions(FileSum::new))::run);
    }

    @Test
    void aRestoreThatKeepsTheOldFileIsDetected() {
        var simulation = Simulation.of(() -> new FileSum.Additions(SkipsEmptySnapshot::new));
        assertThatThrownBy(() -> LongStream.rangeClosed(1, 50).forEach(simulation::run))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("restored the snapshot after command 0");
    }
}
