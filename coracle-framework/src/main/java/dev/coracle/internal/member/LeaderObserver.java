package dev.coracle.internal.member;

import dev.coracle.World;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.command.QueryRunner;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.membership.MembershipProtocol;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.status.ActivityCounters;
import dev.coracle.node.Clock;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Forwards role and leader changes from the node's loop to the components that depend on them. */
final class LeaderObserver implements RaftObserver {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final NodeSlot node;
    private final ActivityCounters counters;
    private final MembershipProtocol protocol;
    private final Route route;
    private final QueryRunner<?, ?> queries;
    private final ListenerNotifier listeners;
    private final World.Worker worker;
    private final Clock clock;

    LeaderObserver(
            NodeSlot node,
            ActivityCounters counters,
            MembershipProtocol protocol,
            Route route,
            QueryRunner<?, ?> queries,
            ListenerNotifier listeners,
            World.Worker worker,
            Clock clock) {
        this.node = node;
        this.counters = counters;
        this.protocol = protocol;
        this.route = route;
        this.queries = queries;
        this.listeners = listeners;
        this.worker = worker;
        this.clock = clock;
    }

    @Override
    public void onRole(RoleName role, long term) {
        counters.roleChanged(role);
    }

    @Override
    public void onLeader(long leader, long term) {
        counters.leaderChanged(leader, clock.nanoTime());
        if (leader != node.id()) {
            // Not on the worker, which may wait for the disk: the refusal must reach the client before it finds the new
            // leader.
            queries.onLeadershipLost();
        }
        worker.execute(() -> {
            long id = node.id();
            if (leader == RawNode.NONE) {
                LOG.info("{} knows no leader in term {}", Ids.nameOf(id), term);
            } else if (leader == id) {
                LOG.info("{} leads in term {}", Ids.nameOf(id), term);
            } else {
                LOG.info("{} follows {} in term {}", Ids.nameOf(id), Ids.nameOf(leader), term);
            }
            listeners.leaderChanged(node, leader, term);
            if (leader != RawNode.NONE) {
                protocol.leaderChanged();
                route.wakeAll();
                protocol.announce();
            }
        });
    }
}
