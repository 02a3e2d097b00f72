package dev.coracle.internal.assembly.member;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.membership.MembershipProtocol;
import dev.coracle.internal.management.status.MemberEventCounters;
import dev.coracle.internal.requests.command.QueryRunner;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.PendingLearnerPromotions;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.OutcomeRecorder;
import dev.coracle.internal.requests.retry.SuccessorFinder;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Clock;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Forwards a group's changes of role, leader and membership to the components that depend on them. */
public final class GroupStateChangeDispatcher implements RaftObserver {
    private final DeferredRaftNodeReference node;
    private final MemberEventCounters counters;
    private final Supplier<MembershipProtocol> protocol;
    private final LeaderRequestRouter route;
    private final QueryRunner<?, ?> queries;
    private final EffectComponents effects;
    private final OutcomeRecorder recorder;
    private final RunningLeaderPreference preference;
    private final SuccessorFinder successors;
    private final PriorityHandover priorities;
    private final PendingLearnerPromotions joiners;
    private final ListenerNotifier listeners;
    private final SchemaComponents schemas;
    private final World.Worker worker;
    private final Clock clock;
    private final MemberLogger log;

    /** The last applied configuration. Used only by the thread that applies log entries. */
    private ConfState configuration = Membership.NONE.configuration();

    /**
     * The latest membership from the replay of the Raft log at startup, kept until it has been reported to the logger.
     * Null if there is none.
     */
    private final AtomicReference<@Nullable Membership> replayed = new AtomicReference<>();

    GroupStateChangeDispatcher(
            DeferredRaftNodeReference node,
            MemberEventCounters counters,
            Supplier<MembershipProtocol> protocol,
            LeaderRequestRouter route,
            QueryRunner<?, ?> queries,
            EffectComponents effects,
            OutcomeRecorder recorder,
            RunningLeaderPreference preference,
            SuccessorFinder successors,
            PriorityHandover priorities,
            PendingLearnerPromotions joiners,
            ListenerNotifier listeners,
            SchemaComponents schemas,
            World.Worker worker,
            Clock clock,
            MemberLogger log) {
        this.log = log;
        this.node = node;
        this.counters = counters;
        this.protocol = protocol;
        this.route = route;
        this.queries = queries;
        this.effects = effects;
        this.recorder = recorder;
        this.preference = preference;
        this.successors = successors;
        this.priorities = priorities;
        this.joiners = joiners;
        this.listeners = listeners;
        this.schemas = schemas;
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
        successors.onLeader(leader, term);
        priorities.onLeader(leader, term);
        preference.onLeadership(leader == node.id() ? term : 0);
        recorder.onLeader(leader, term);
        effects.onLeader(leader, term);
        if (leader != node.id()) {
            // Notify the pending queries on this thread, because the worker thread may be blocked on the disk. If a
            // query hangs on this member, its client must learn that before it retries the query on the new leader.
            queries.onLeadershipLost();
        }
        worker.execute(() -> {
            long id = node.id();
            if (leader == RawNode.NONE) {
                log.event("{} has no leader in term {}", MemberIds.nameOf(id), term);
            } else if (leader == id) {
                log.event("{} is the leader in term {}", MemberIds.nameOf(id), term);
            } else {
                log.event("{} follows the leader {} in term {}", MemberIds.nameOf(id), MemberIds.nameOf(leader), term);
            }
            listeners.leaderChanged(node, leader, term);
            if (leader != RawNode.NONE) {
                protocol.get().leaderChanged(leader);
                route.parked().wakeAll();
                protocol.get().announce();
                schemas.onLeader(leader);
            }
        });
    }

    /** Called on the applier thread with each applied membership. */
    public void onMembership(Membership current) {
        if (!current.configuration().equals(configuration)) {
            configuration = current.configuration();
            logMembers(current);
        }
        joiners.membershipChanged(configuration);
        protocol.get().membershipChanged();
        listeners.changed();
    }

    /**
     * Writes a log message about a membership change. Of the changes that are replayed at startup, only the last one is
     * logged, because the others could be mistaken for new changes.
     */
    private void logMembers(Membership current) {
        if (!node.wasRecovered(current.index())) {
            replayed.set(null);
            log.event("{}: members: {}", MemberIds.nameOf(node.id()), current.text());
        } else if (log.group().isEmpty() && replayed.getAndSet(current) == null) {
            node.readAt(
                    node.recoveredCommit(),
                    clock.nanoTime() + Long.MAX_VALUE / 2,
                    ReplyCallbackFactory.of(index -> logReplayedMembers(), stopped -> {}));
        }
    }

    private void logReplayedMembers() {
        Membership last = replayed.getAndSet(null);
        if (last != null) {
            log.event("{}: members: {}", MemberIds.nameOf(node.id()), last.text());
        }
    }
}
