package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemberActivityTest {
    @Test
    void countsElectionsLeadersAndWhatFailed() throws Exception {
        try (Raft<String, Long, Stock> raft = Raft.builder(new Stock(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .maxEntryBytes(10)
                .start()) {
            raft.awaitLeader().join();
            assertThatThrownBy(() -> raft.propose("more than ten bytes").join()).hasMessageContaining("10");
            // Now and then a nanosecond is enough.
            assertThatThrownBy(() -> {
                        while (true) {
                            raft.read(Consistency.LINEARIZABLE, Stock::pieces, Duration.ofNanos(1))
                                    .join();
                        }
                    })
                    .hasMessageContaining("deadline");

            RaftStatus status = raft.status();
            MemberActivity activity = status.activity();
            // A start on a busy machine asks more than once.
            assertThat(activity.elections()).isPositive();
            assertThat(activity.leaderChanges()).isEqualTo(1);
            assertThat(activity.leaderCommit()).isEqualTo(status.commit());
            Await.until(
                    "the member's own entries", () -> raft.status().activity().pendingProposals() == 0);
            assertThat(activity.failedCommands()).isEqualTo(Map.of(RaftException.Kind.TOO_LARGE, 1L));
            assertThat(activity.failedReads()).isEqualTo(1);
        }
    }
}
