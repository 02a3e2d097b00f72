package dev.coracle.internal.requests.route;

import dev.coracle.internal.requests.command.QueryTask;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.RoleName;

/**
 * Attaches the local follower's term to the queries that it sends to its leader, which can then save a round of
 * heartbeats. See {@link dev.coracle.node.transport.ForwardedRead}. Thread-safe.
 */
final class FollowerTermAttacher {
    private final LeaderLocator locator;

    FollowerTermAttacher(LeaderLocator locator) {
        this.locator = locator;
    }

    /** Returns the task to send in one attempt, which is {@code task} itself unless the term can be attached. */
    LeaderTask<?> attach(LeaderTask<?> task, RequestDestination destination) {
        if (!(task instanceof QueryTask<?> query)
                || query.rpc().number() != QueryTask.QUERY.number()
                || destination.relays()) {
            return task;
        }
        RaftNode node = locator.localNode(destination.target().clusterId);
        if (node == null) {
            return task;
        }
        NodeView view = node.view();
        if (view.role() != RoleName.FOLLOWER || destination.leaderOf(view.leader()) != destination.leader()) {
            return task;
        }

        // Check for a stop after reading the view. A stopped node may have been restarted and be in a later term.
        return node.hasStopped() ? task : query.sentBy(node.id(), view.term());
    }
}
