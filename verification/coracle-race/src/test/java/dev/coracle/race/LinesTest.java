package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the race and its trials tell each other. */
class LinesTest {
    @Test
    void aSiteComesBackFromItsArguments() {
        BenchmarkClusterConfig site = new BenchmarkClusterConfig(
                List.of(20_001, 20_002),
                Path.of("a folder"),
                Path.of("memory"),
                ClusterTimeoutSettings.LONG,
                AeronIdleStrategy.SLEEP);

        assertThat(BenchmarkClusterConfig.parse(site.toArguments())).isEqualTo(site);
    }

    @Test
    void anOrderComesBackFromItsLine() {
        List<ChildProcessCommand> orders = List.of(
                new ChildProcessCommand.Leads(2),
                new ChildProcessCommand.Call(
                        ChildProcessCommand.CLIENT, BenchmarkRequestType.READ, LoadProfile.random(1_000), 250),
                new ChildProcessCommand.Kill(1, 4_711));

        assertThat(orders.stream().map(ChildProcessCommand::toLine).map(ChildProcessCommand::parse))
                .isEqualTo(orders);
    }

    @Test
    void aSampleComesBackFromItsLine() {
        BenchmarkSample sample = new BenchmarkSample(1_024, 41_234.5, 0.125, 1.5, 20, 33.25, 7, 9);

        assertThat(BenchmarkSample.parse(sample.toLine())).isEqualTo(sample);
    }
}
