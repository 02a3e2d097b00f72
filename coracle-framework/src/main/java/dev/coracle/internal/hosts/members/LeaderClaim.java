package dev.coracle.internal.hosts.members;

import dev.coracle.World;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.settings.Timing;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import java.util.List;

/**
 * Makes this replica the leader if it is its turn: once after its start, and once after each change of the group's hosts. Only
 * the replica that is to lead asks, so leadership never moves to one that has stopped. A leader that is elected or chosen later
 * stays. Runs on the replica's worker.
 */
final class LeaderClaim {
    /** How many election timeouts a claim waits, so that a host that crashes at each start gets no leadership. */
    private static final int SETTLE_TIMEOUTS = 2;

    /** A replica that lags doubles that wait this often. */
    private static final int MAX_DOUBLINGS = 4;

    /** How many transfers may fail. Each interrupts the group's commands. */
    private static final int MAX_DECLINES = 3;

    /** How many election timeouts the first leader of a new group waits for the other hosts to start their replicas. */
    private static final int CAMPAIGN_TIMEOUTS = 5;

    private final Route route;
    private final World.Worker worker;
    private final Timing timing;

    private List<Long> order = List.of();

    /** The transfers that may still be tried; 0 if there is no claim. */
    private int triesLeft;

    private int failures;

    /** Whether a try, or the wait before it, is under way. */
    private boolean busy;

    LeaderClaim(Route route, World.Worker worker, Timing timing) {
        this.route = route;
        this.worker = worker;
        this.timing = timing;
    }

    /** Campaigns in a new group until it has had an election. The others drop messages until their replicas run. */
    void campaign(RaftNode node) {
        campaign(node, timing.nanoTime() + CAMPAIGN_TIMEOUTS * timing.electionNanos(), timing.tickNanos() / 8);
    }

    private void campaign(RaftNode node, long endNanos, long delayNanos) {
        NodeView view = node.view();
        if (view.term() > 1 || view.leader() != RawNode.NONE || endNanos - timing.nanoTime() <= 0) {
            return;
        }
        if (view.role() != RoleName.CANDIDATE && view.applied() >= Math.max(1, view.commit())) {
            node.campaign(timing.nanoTime() + timing.tickNanos(), Replies.ignored());
        }
        worker.schedule(
                () -> campaign(node, endNanos, Math.min(2 * delayNanos, timing.tickNanos())), Math.max(1, delayNanos));
    }

    /** Called when the order of leaders, the members or the leader may have changed. */
    void check(TaskContext local, List<Long> currentOrder) {
        long id = local.node().id();
        if (!currentOrder.equals(order)) {
            order = currentOrder;
            triesLeft = order.indexOf(id) == 0 ? MAX_DECLINES : 0;
            failures = 0;
        }
        if (!busy && mayClaim(local)) {
            busy = true;
            long delayNanos = (SETTLE_TIMEOUTS * timing.electionNanos()) << Math.min(failures, MAX_DOUBLINGS);
            worker.schedule(() -> claim(local, currentOrder), delayNanos);
        }
    }

    private boolean mayClaim(TaskContext local) {
        return triesLeft > 0
                && local.replica()
                        .membership()
                        .configuration()
                        .voters()
                        .contains(local.node().id());
    }

    private void claim(TaskContext local, List<Long> settledOrder) {
        if (!settledOrder.equals(order)) {
            // Wait again, until the claims that other hosts have made by the earlier order have ended.
            busy = false;
            check(local, order);
            return;
        }
        long id = local.node().id();
        long leader = local.node().view().leader();
        if (leader == id) {
            triesLeft = 0;
        }
        if (leader == RawNode.NONE || !mayClaim(local)) {
            // The next leader, or the promotion, begins another wait.
            busy = false;
            return;
        }
        if (local.commands().hasWrongClock()) {
            // It would hand over again, so the claim waits until the clock is right.
            end(local, settledOrder, 0);
            return;
        }
        Reply<Boolean> reply = Replies.of(
                moved -> worker.execute(() -> end(local, settledOrder, moved ? MAX_DECLINES : 1)),
                failure -> worker.execute(() -> end(local, settledOrder, 0)));
        long deadlineNanos = timing.nanoTime() + 2 * timing.electionNanos();
        new LeaderMove(local, route, List.of(id), deadlineNanos, reply).begin();
    }

    private void end(TaskContext local, List<Long> claimedOrder, int usedTries) {
        busy = false;
        if (claimedOrder.equals(order)) {
            triesLeft = Math.max(0, triesLeft - usedTries);
            failures++;
        }
        check(local, order);
    }
}
