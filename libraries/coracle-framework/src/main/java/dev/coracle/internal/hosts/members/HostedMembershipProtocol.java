package dev.coracle.internal.hosts.members;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.management.membership.LearnerPromoter;
import dev.coracle.internal.management.membership.MembershipProtocol;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.state.machine.DivergenceDetector;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Warnings;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.Bytes;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The membership protocol of a replica on a host. It changes the group's members to match the replicas that the
 * catalogue of groups lists. It reacts to events and does not poll.
 */
public final class HostedMembershipProtocol implements MembershipProtocol {
    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final Supplier<@Nullable LeaderTaskContext> context;
    private final LeaderRequestRouter route;
    private final LearnerPromoter promotion;
    private final World.Worker worker;
    private final MembershipPlanExecutor planExecutor;
    private final PreferredLeaderTakeover takeover;

    private volatile GroupMetadata group;

    public HostedMembershipProtocol(
            GroupMetadata group,
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            Supplier<@Nullable LeaderTaskContext> context,
            LeaderRequestRouter route,
            LearnerPromoter promotion,
            ReplicaChangeReporter reports,
            World.Worker worker,
            MemberTiming timing) {
        this.group = group;
        this.node = node;
        this.replica = replica;
        this.context = context;
        this.route = route;
        this.promotion = promotion;
        this.worker = worker;
        planExecutor = new MembershipPlanExecutor(this::metadata, reports, worker, timing);
        takeover = new PreferredLeaderTakeover(route, worker, timing);
    }

    public GroupMetadata metadata() {
        return group;
    }

    /**
     * Configures the Raft node. An initial member of the group bootstraps it if the log is empty. A replica that was
     * added later never bootstraps, and waits for the leader's log. Such a replica always has a new member ID, even on
     * the host of an initial member.
     */
    @Override
    public void configure(NodeConfig.Builder config) {
        if (group.firstMembers().contains(node.id())) {
            config.bootstrap(group.firstMembers().stream()
                    .map(id -> new Bootstrap.Peer(id, Bytes.EMPTY))
                    .toList());
        }
        config.groupName(group.name())
                .shareCommit(true)
                .fastFailover(true)
                .heartbeatNotes(
                        new DivergenceDetector(replica.hash(), node::id, replica::membership, replica.log()).sparse());
    }

    @Override
    public boolean isFounder() {
        ReplicaMetadata own = group.replicaOn(MemberIds.hostOf(node.id()));
        return group.firstMembers().contains(node.id()) || (own != null && group.seedOf(own) != null);
    }

    @Override
    public int bootstrapEntries() {
        return group.firstMembers().size();
    }

    /**
     * Starts the protocol. Called once the Raft node is running. If this replica is an initial member and the group's
     * preferred leader, it begins to campaign.
     */
    public void start() {
        if (group.firstMembers().contains(node.id()) && group.leaderOrder().indexOf(node.id()) == 0) {
            worker.execute(() -> takeover.campaign(Objects.requireNonNull(node.get())));
        }
        worker.execute(this::check);
    }

    /** Returns a future that completes when this replica is a voter. */
    public CompletableFuture<VoidResult> promoted() {
        return promotion.promoted();
    }

    @Override
    public List<String> warnings() {
        // If this replica is being moved to this host, it is expected to be a learner for a while. Warn about that only
        // when its promotion is overdue.
        boolean isExpected = group.target() == MemberIds.hostOf(node.id()) && !promotion.isOverdue();
        List<String> waiting = group.staying().contains(node.id()) && !isExpected ? promotion.warnings() : List.of();
        return Warnings.join(Stream.of(waiting, planExecutor.warnings()));
    }

    @Override
    public void leaderChanged(long leader) {
        planExecutor.setLeading(leader == node.id());
        check();
    }

    @Override
    public void applicationStarted() {
        takeover.reset();
        check();
    }

    @Override
    public void membershipChanged() {
        worker.execute(this::check);
    }

    /**
     * Updates this Raft group's metadata, which lists the hosts that should have its replicas. If the metadata has
     * changed, schedules a check of whether the actual members still match. Called on the worker thread of the
     * cluster's metadata group.
     */
    public void onRow(GroupMetadata current) {
        if (!current.equals(group)) {
            group = current;
            worker.execute(this::check);
        }
    }

    private void check() {
        LeaderTaskContext local = context.get();
        if (local == null || node.hasStopped()) {
            return;
        }
        GroupMetadata current = group;
        if (current.staying().contains(node.id())) {
            promotion.membershipChanged(replica.membership().configuration());
        }
        planExecutor.check(local);
        takeover.check(local, current.leaderOrder());
    }

    public boolean leads() {
        return node.leader() == node.id();
    }

    /**
     * Transfers the leadership to the most preferred member that is able to lead. Completes {@code reply} with true if
     * the leadership moved, or if the deadline is near and the transfer is only waiting for running tasks.
     */
    void balance(long deadlineNanos, Reply<Boolean> reply) {
        LeaderTaskContext local = context.get();
        if (local == null) {
            reply.failed(node.notRunning());
            return;
        }
        Reply<Boolean> once = ReplyCallbackFactory.once(reply);
        Runnable onAwaitingTasks = () -> {
            if (deadlineNanos - local.clock().nanoTime() < 2 * LeaderTaskContext.TRANSFER_RESERVE_NANOS) {
                once.done(true);
            }
        };
        new PreferredLeaderTransfer(local, route, group.leaderOrder(), deadlineNanos, onAwaitingTasks, once).begin();
    }
}
