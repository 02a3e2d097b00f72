package dev.coracle.testkit.internal.run;

import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.ConfState;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** Checks an operator's decision to stop a host ({@link Invariant#MAINTENANCE_KEEPS_MAJORITY}). */
final class MaintenanceQuorumChecker {

    private MaintenanceQuorumChecker() {}

    static NodeView newestView(RaftGroupTracker<?, ?> group) {
        return IntStream.range(0, group.processes().hosts())
                .mapToObj(group::node)
                .filter(Objects::nonNull)
                .map(RaftNode::view)
                .max(Comparator.comparingLong(NodeView::commit).thenComparingLong(NodeView::applied))
                .orElseThrow();
    }

    /**
     * Checks that a majority of the group's voters have reached the index {@code commit}, not counting the host
     * {@code stopping}.
     */
    static void requireWithout(int stopping, RaftGroupTracker<?, ?> group, long commit) {
        ConfState configuration = newestView(group).configuration();
        for (List<Long> voters : List.of(configuration.voters(), configuration.votersOutgoing())) {
            long others = IntStream.range(0, group.processes().hosts())
                    .filter(host -> host != stopping)
                    .mapToObj(group::node)
                    .filter(node -> node != null
                            && !node.hasStopped()
                            && voters.contains(node.id())
                            && node.view().commit() >= commit)
                    .count();
            CommonSimulationSteps.require(
                    Invariant.MAINTENANCE_KEEPS_MAJORITY,
                    voters.isEmpty() || others > voters.size() / 2,
                    "host " + stopping + " may stop, which leaves " + others + " of the voters " + voters + ": "
                            + group);
        }
    }
}
