package dev.coracle.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SharedClusterTest {
    private static final Set<Raft<Long, Long, Sum>> SEEN = new HashSet<>();

    @RegisterExtension
    static final RaftClusterExtension<Long, Long, Sum> CLUSTER =
            RaftClusterExtension.of(Sum::new, Codec.int64(), Codec.int64()).with(builder -> builder.maxEntryBytes(4));

    @Test
    void oneTestUsesTheCluster() {
        SEEN.addAll(CLUSTER.members());
    }

    @Test
    void anotherTestUsesTheSameOneWithItsSettings() {
        SEEN.addAll(CLUSTER.members());
        assertThat(CLUSTER.any().propose(1L))
                .failsWithin(RaftClusterExtension.REQUEST_TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("8 bytes, must not exceed maxEntryBytes 4");
    }

    @AfterAll
    static void allTestsSawTheSameMembers() {
        assertThat(SEEN).hasSize(3).allMatch(member -> !member.stopped().isDone());
    }
}
