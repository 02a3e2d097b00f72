package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DurableCommitsTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartReplaysAllThatWasAppliedOnlyWithDurableCommits(boolean durable) {
        Nodes nodes = new Nodes(1, 3, builder -> builder.durableCommits(durable));
        SimCluster cluster = nodes.cluster;
        int forgotten = 0;
        for (int round = 0; round < 12; round++) {
            nodes.writeWithin(50);
            nodes.run(1);
            long id = 1 + round % 3;
            long before = cluster.node(id).view().applied();
            nodes.propose(cluster.leader());
            assertThat(cluster.runUntil(() -> cluster.node(id).view().applied() > before, Nodes.TIMEOUT))
                    .isTrue();
            long applied = cluster.node(id).view().applied();
            cluster.crash(id);
            cluster.restart(id);
            forgotten += cluster.node(id).view().commit() < applied ? 1 : 0;
        }
        assertThat(forgotten == 0).as("%d restarts went back", forgotten).isEqualTo(durable);
    }
}
