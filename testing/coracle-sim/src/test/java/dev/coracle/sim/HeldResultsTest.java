package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Results may be large, so a node must not collect those of a whole batch. */
class HeldResultsTest {
    private static final long PATIENCE_NANOS = 10_000_000_000L;

    @Test
    void resultsLeaveWhileTheirBatchIsApplied() {
        SimCluster cluster = new SimCluster(17, id -> new AppendOnlyStateMachine(), UnaryOperator.identity());
        cluster.startFirst(1L);
        assertThat(cluster.runUntil(() -> cluster.leader() != 0, PATIENCE_NANOS))
                .isTrue();
        List<Long> appliedAtReply = new ArrayList<>();
        for (int i = 1; i <= 100; i++) {
            cluster.node(1)
                    .propose(
                            AppendOnlyStateMachine.command(i, 8),
                            cluster.clock().nanoTime() + PATIENCE_NANOS,
                            new Reply<>() {
                                @Override
                                public void done(Object result) {
                                    appliedAtReply.add(((AppendOnlyStateMachine) cluster.stateMachine(1)).lastIndex());
                                }

                                @Override
                                public void failed(Failure failure) {}
                            });
        }
        assertThat(cluster.runUntil(() -> appliedAtReply.size() == 100, PATIENCE_NANOS))
                .isTrue();
        assertThat(appliedAtReply.stream().distinct()).hasSizeGreaterThan(100 / 8);
    }
}
