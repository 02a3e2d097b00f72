package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException;
import dev.coracle.scenarios.registers.RegisterWorkload;
import dev.coracle.testkit.SimulatedCluster;
import dev.coracle.testkit.TestkitAccess;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SlowVerificationTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    @Test
    void verificationReportsSlowMembersAndComparesTheOthers() {
        RegisterWorkload store = new RegisterWorkload();
        try (var cluster =
                new SimulatedCluster<>(1, store::newMachine, store.commands(), store.results(), builder -> builder)) {
            IntStream.range(0, 3).forEach(host -> cluster.addHost());
            IntStream.range(0, 3).forEach(host -> cluster.startFirst(host, 3));
            cluster.run(Duration.ofSeconds(3));
            var leader = cluster.member(cluster.leader());
            int slow = (cluster.leader() + 1) % 3;

            assertThat(leader.verify(LONG).join().digests()).hasSize(3);
            assertThat(leader.verify(Duration.ofMillis(150)).join().problems())
                    .isNotEmpty()
                    .allMatch(text -> text.endsWith("raise the timeout"));

            TestkitAccess.internals(cluster).processes().host(slow).hangMachine(LONG.toNanos());
            assertThat(leader.verify(LONG).join().problems())
                    .singleElement()
                    .asString()
                    .startsWith("member " + (slow + 1) + " cannot be compared: it is behind");

            cluster.after(Duration.ofMillis(70), () -> cluster.crash(slow));
            assertThat(leader.verify(LONG).join().problems())
                    .singleElement()
                    .asString()
                    .contains("it does not answer");

            cluster.isolate(cluster.leader());
            assertThatThrownBy(() -> leader.verify(LONG).join()).hasCauseInstanceOf(RaftException.class);
        }
    }
}
