package dev.coracle.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.ValueStateMachine;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
class HostProbeTest {
    private static final GroupType<Long, Long, ValueStateMachine<Long, Long, Long>> TYPE = GroupType.of(
            "last",
            name -> new ValueStateMachine<>(0L, Codec.int64(), (old, next) -> new ValueStateMachine.Next<>(next, old)),
            Codec.int64(),
            Codec.int64());

    private static RaftHostBuilder builder(Path directory) {
        return RaftHost.builder()
                .raftAddress("127.0.0.1:0")
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(40))
                .requestTimeout(Duration.ofSeconds(30))
                .group("g", TYPE.replicas(1));
    }

    @Test
    void aHostWhoseGroupServesIsReadyWithoutAMajorityOfTheHosts(@TempDir Path root) throws Exception {
        try (RaftHost first = builder(root.resolve("first")).start()) {
            builder(root.resolve("second")).join(first.raftAddress()).start().close();
            while (!first.memberStatus()
                    .thenApply(status -> status.leader() == 0 && status.isReady())
                    .get()) {
                Thread.yield();
            }

            assertThat(new MonitoringEndpoints(first, () -> "")
                            .get(MonitoringEndpoints.READY)
                            .status())
                    .isEqualTo(200);
        }
    }
}
