package dev.coracle.internal.hosts.members;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import java.util.List;

/**
 * Requests the leadership for this replica if it is its group's preferred leader. This is done once after the replica
 * and its application have started, and once after each change of the group's hosts. If another member becomes the leader later, that member
 * keeps the leadership.
 *
 * <p>Because the preferred replica itself requests the transfer, leadership never moves to a stopped replica. Runs on
 * the replica's worker thread.
 */
final class PreferredLeaderTakeover {
    /**
     * How long the preferred replica waits before it requests the leadership, in election timeouts. The delay keeps a
     * host in a crash loop from becoming a leader.
     */
    private static final int SETTLE_TIMEOUTS = 2;

    /**
     * The maximum number of times that the retry delay doubles while this replica's requests for the leadership keep
     * failing.
     */
    private static final int MAX_DOUBLINGS = 4;

    /**
     * The maximum number of declined leadership transfers before this replica gives up. Attempts are limited because
     * each one briefly blocks the group's commands.
     */
    private static final int MAX_DECLINES = 3;

    /**
     * How long a new group's first leader keeps campaigning while the other hosts start their replicas, in election
     * timeouts.
     */
    private static final int CAMPAIGN_TIMEOUTS = 5;

    private final LeaderRequestRouter route;
    private final World.Worker worker;
    private final MemberTiming timing;

    private List<Long> order = List.of();

    /**
     * The number of leadership transfers that this replica may still attempt, or 0 if it is not trying to become the
     * leader.
     */
    private int triesLeft;

    private int failures;

    /** Whether an attempt to take over the leadership is scheduled or in progress. */
    private boolean busy;

    PreferredLeaderTakeover(LeaderRequestRouter route, World.Worker worker, MemberTiming timing) {
        this.route = route;
        this.worker = worker;
        this.timing = timing;
    }

    /**
     * Starts elections repeatedly until a newly created group has had its first election. One attempt is not enough,
     * because the other hosts drop vote requests until they have started their replicas of the group.
     */
    void campaign(RaftNode node) {
        campaign(node, timing.nanoTime() + CAMPAIGN_TIMEOUTS * timing.electionNanos(), timing.tickNanos() / 8);
    }

    private void campaign(RaftNode node, long endNanos, long delayNanos) {
        NodeView view = node.view();
        if (view.term() > 1 || view.leader() != RawNode.NONE || endNanos - timing.nanoTime() <= 0) {
            return;
        }
        if (view.role() != RoleName.CANDIDATE && view.applied() >= Math.max(1, view.commit())) {
            node.campaign(timing.nanoTime() + timing.tickNanos(), ReplyCallbackFactory.ignored());
        }
        worker.schedule(
                () -> campaign(node, endNanos, Math.min(2 * delayNanos, timing.tickNanos())), Math.max(1, delayNanos));
    }

    /**
     * Schedules a request for the leadership if this replica is the preferred leader, is a voter, and has attempts
     * left. Called whenever the order of preferred leaders, the members or the leader may have changed.
     */
    void check(LeaderTaskContext local, List<Long> currentOrder) {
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

    /** Makes the next {@link #check} request the leadership again, as after the replica's start. */
    void reset() {
        order = List.of();
    }

    private boolean mayClaim(LeaderTaskContext local) {
        return triesLeft > 0
                && local.application().isRunning()
                && local.replica()
                        .membership()
                        .configuration()
                        .voters()
                        .contains(local.node().id());
    }

    private void claim(LeaderTaskContext local, List<Long> settledOrder) {
        if (!settledOrder.equals(order)) {
            // The ranking of preferred leaders has changed while this replica waited to request the leadership. Wait
            // again, so that transfers that were started under the old ranking can finish.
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
            // Stop here. The next leader change, or this replica's promotion, schedules another attempt to become the
            // leader.
            busy = false;
            return;
        }
        if (local.commands().hasWrongClock()) {
            // Do not request the leadership now, but retry later. This member's wall clock is wrong, so it would give
            // up the leadership immediately.
            end(local, settledOrder, 0);
            return;
        }
        Reply<Boolean> reply = ReplyCallbackFactory.of(
                moved -> worker.execute(() -> end(local, settledOrder, moved ? MAX_DECLINES : 1)),
                failure -> worker.execute(() -> end(local, settledOrder, 0)));
        long reserveNanos = local.ownWork() == null ? 0 : LeaderTaskContext.TRANSFER_RESERVE_NANOS;
        long deadlineNanos = timing.nanoTime() + 2 * timing.electionNanos() + reserveNanos;
        new PreferredLeaderTransfer(local, route, List.of(id), deadlineNanos, () -> {}, reply).begin();
    }

    private void end(LeaderTaskContext local, List<Long> claimedOrder, int usedTries) {
        busy = false;
        if (claimedOrder.equals(order)) {
            triesLeft = Math.max(0, triesLeft - usedTries);
            failures++;
        }
        check(local, order);
    }
}
