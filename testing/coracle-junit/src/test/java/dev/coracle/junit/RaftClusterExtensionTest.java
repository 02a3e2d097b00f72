package dev.coracle.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RaftClusterExtensionTest {
    @RegisterExtension
    final RaftClusterExtension<Long, Long, Sum> cluster =
            RaftClusterExtension.of(Sum::new, Codec.int64(), Codec.int64());

    @Test
    void writesGoOnWhenTheLeaderStopsAndAMemberTakesItsPlace() throws Exception {
        assertThat(cluster.members()).hasSize(3);
        Raft<Long, Long, Sum> first = cluster.leader();
        assertThat(first.propose(40L).join()).isEqualTo(40);

        assertThatThrownBy(() -> cluster.startAgain(first))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("stop it before another one takes its place");
        cluster.stop(first);
        assertThat(cluster.members()).hasSize(2).doesNotContain(first);
        assertThat(cluster.leader()).isNotSameAs(first);
        assertThat(cluster.any().propose(2L).join()).isEqualTo(42);

        Raft<Long, Long, Sum> again = cluster.startAgain(first);
        assertThat(cluster.members()).hasSize(3).contains(again);
        assertThat(again.members()).hasSize(3);
        cluster.awaitSameState();
        for (Raft<Long, Long, Sum> member : cluster.members()) {
            assertThat(member.read(Consistency.STALE, Sum::value, Duration.ofSeconds(20))
                            .join())
                    .isEqualTo(42);
        }
    }
}
