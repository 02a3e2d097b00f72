package dev.coracle.internal.hosts.members;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.management.membership.MembershipChangeRunner;
import dev.coracle.internal.management.membership.RoleChangeTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries out a group's {@link MembershipChangePlan} while this replica is the leader, one membership change at a time. Runs on
 * the replica's worker.
 */
final class MembershipPlanExecutor {
    private final Supplier<GroupMetadata> group;
    private final ReplicaChangeReporter reports;
    private final World.Worker worker;
    private final MemberTiming timing;

    /** Whether this replica was the group's leader when leadership was last reported. */
    private boolean leading;

    /**
     * Whether a membership change is in progress, or this executor is backing off after a failed change. Afterward, the
     * executor checks whether another change is needed.
     */
    private boolean busy;

    /**
     * The number of consecutive failed membership changes. If several members are to be removed, this count also
     * selects which one to try next, because one removal may be possible only after another.
     */
    private int failures;

    /**
     * The reason why the most recent failed membership change failed, or null if none has failed. Reset to null once no
     * further change is needed.
     */
    private volatile @Nullable String failure;

    MembershipPlanExecutor(
            Supplier<GroupMetadata> group, ReplicaChangeReporter reports, World.Worker worker, MemberTiming timing) {
        this.group = group;
        this.reports = reports;
        this.worker = worker;
        this.timing = timing;
    }

    List<String> warnings() {
        String reason = failure;
        return reason == null
                ? List.of()
                : List.of("the group's members do not match its assigned hosts yet: " + reason);
    }

    void setLeading(boolean value) {
        leading = value;
    }

    /**
     * Starts the next membership change if one is needed. Called whenever the group's metadata, its members or its
     * leader may have changed.
     */
    void check(LeaderTaskContext local) {
        if (busy) {
            return;
        }
        if (leading) {
            GroupMetadata current = group.get();
            MembershipChangePlan plan = MembershipChangePlan.of(
                    current, local.replica().membership(), local.node().id());
            reports.add(current, plan);
            busy = plan.changesMembers();
        }
        if (!busy) {
            failures = 0;
            failure = null;
            return;
        }
        int turn = failures;
        long deadlineNanos = timing.requestDeadlineNanos();
        Reply<VoidResult> reply = ReplyCallbackFactory.of(
                done -> worker.execute(() -> resume(local)), reason -> worker.execute(() -> onFailure(local, reason)));
        local.withMembership(deadlineNanos, reply, members -> change(local, members, turn, deadlineNanos, reply));
    }

    /**
     * Makes one membership change. The plan from {@code check} is recomputed first, because it may have been made
     * before this leader had applied all membership changes of earlier leaders.
     */
    private void change(
            LeaderTaskContext local, Membership members, int turn, long deadlineNanos, Reply<VoidResult> reply) {
        GroupMetadata current = group.get();
        MembershipChangePlan plan =
                MembershipChangePlan.of(current, members, local.node().id());
        if (!plan.additions().isEmpty()) {
            MembershipChangeRunner.addLearner(
                    local, plan.additions().get(0), members.configuration(), deadlineNanos, reply);
        } else if (!plan.removals().isEmpty()) {
            long id = plan.removals().get(Math.floorMod(turn, plan.removals().size()));
            boolean votes = members.configuration().voters().contains(id);
            // Make the removal conditional: a learner may be promoted in the meantime, and must then stay.
            RoleChangeTask removal = new RoleChangeTask(
                    List.of(new ConfChangeSingle(ConfChangeType.REMOVE_NODE, id)),
                    new RoleChangeTask.Expected(
                            MemberIds.sorted(members.configuration().voters()),
                            MemberIds.sorted(members.configuration().learners())));
            afterProof(
                    local,
                    votes ? current.replicaOn(current.target()) : null,
                    deadlineNanos,
                    reply,
                    () -> removal.perform(local, deadlineNanos, reply));
        } else {
            reply.done(VoidResult.DONE);
        }
    }

    /**
     * Runs {@code next} once {@code target}, the new replica in a replica move, has applied the log up to the current
     * commit index. This proves that the new replica has not failed since its promotion to voter, so that the old
     * replica can safely be removed.
     */
    private void afterProof(
            LeaderTaskContext local,
            @Nullable ReplicaMetadata target,
            long deadlineNanos,
            Reply<VoidResult> reply,
            Runnable next) {
        if (target == null || target.memberId() == local.node().id()) {
            next.run();
            return;
        }
        long nanos = Math.max(1, (deadlineNanos - timing.nanoTime()) / 2);
        String address = local.contacts().addressOrEmpty(target.memberId());
        var request = MemberRpcs.AwaitApplied.at(
                target.memberId(), local.node().view().commit(), nanos);
        var unused = local.call(MemberRpcs.AWAIT_APPLIED, address, request, Duration.ofNanos(nanos))
                .whenComplete((applied, error) -> {
                    if (error == null) {
                        next.run();
                    } else {
                        reply.failed(ReplyCallbackFactory.refused("the new replica on "
                                + MemberIds.hostNameOf(target.host()) + " is lagging: " + RpcClientUtils.text(error)));
                    }
                });
    }

    private void onFailure(LeaderTaskContext local, Failure reason) {
        if (reason.reason() == Reason.AWAITS_TASKS) {
            worker.schedule(() -> resume(local), timing.tickNanos());
            return;
        }
        failure = reason.text();
        // Back off exponentially, starting with one tick. The first failures are usually just conflicts with a
        // learner's promotion to voter.
        long delayNanos = timing.tickNanos() << Math.min(failures++, 4);
        worker.schedule(() -> resume(local), delayNanos);
    }

    private void resume(LeaderTaskContext local) {
        busy = false;
        check(local);
    }
}
