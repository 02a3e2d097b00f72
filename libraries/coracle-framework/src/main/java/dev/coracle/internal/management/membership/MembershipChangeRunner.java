package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one membership change on the leader. The set of voters is changed with a single log entry, after a
 * {@link NewVoterQuorumCheck}. Up to two preparatory steps protect the quorum:
 *
 * <ul>
 *   <li>If a majority will depend on a new voter, that node is first added as a learner, so that it can catch up.
 *   <li>A voter that is to be removed may first be demoted to a learner. A removed voter stops as soon as it learns of
 *       its removal. If the leader then failed, members that still use the old configuration might need that voter for
 *       an election. A learner, in contrast, keeps running and still grants votes. Its removal is committed only after
 *       a majority of the new voters knows that the demotion is committed.
 * </ul>
 *
 * <p>In a cluster of hosts, a host that loses its vote in the root group also loses its replicas of the other groups.
 * Hosts are therefore always demoted first, and are removed only when the leader's membership policy confirms that the
 * other groups no longer need them.
 *
 * <p>The steps run one after another, though not on the same thread.
 */
public final class MembershipChangeRunner {
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * The timeout for checking whether the existing members alone form a majority of the new voters. The timeout is
     * short because raftify, a Rust Raft library, allows only two seconds for a whole membership change.
     */
    private static final long QUICK_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The requested membership change.
     *
     * @param updates the addresses and data directory IDs to store with the change, by member ID
     * @param unawaited the hosts to remove without waiting for their replicas to move to other hosts. A host is listed
     *     here if its data is lost, or if its replicas cannot move until a replacement host has been added
     */
    record Goal(
            List<ConfChangeSingle> changes,
            Map<Long, MemberTable.Details> updates,
            ConfChangeTransition transition,
            NewVoterQuorumCheck.Need need,
            List<Long> unawaited) {
        /** Returns a goal that makes the given membership changes, and stores no new addresses. */
        static Goal of(List<ConfChangeSingle> changes) {
            return new Goal(changes, Map.of(), ConfChangeTransition.AUTO, NewVoterQuorumCheck.Need.MAJORITY, List.of());
        }
    }

    private final LeaderTaskContext local;
    private final Goal goal;
    private final long deadlineNanos;
    private final Reply<VoidResult> reply;

    /**
     * The configuration after the last completed step of this change, or null if no step has completed. Once a step has
     * completed, the change is partly applied, so any failure is reported as an unknown outcome.
     */
    private @Nullable ConfState reached;

    /** The nodes that an earlier step has added as learners, so that they can catch up before they become voters. */
    private List<Long> joiners = List.of();

    MembershipChangeRunner(LeaderTaskContext local, Goal goal, long deadlineNanos, Reply<VoidResult> reply) {
        this.local = local;
        this.goal = goal;
        this.deadlineNanos = deadlineNanos;
        this.reply = reply;
    }

    /**
     * Adds a new node as a learner, without recording its address. The change is made only if the cluster's
     * configuration still equals {@code current}.
     */
    public static void addLearner(
            LeaderTaskContext local, long id, ConfState current, long deadlineNanos, Reply<VoidResult> reply) {
        Goal goal = Goal.of(List.of(new ConfChangeSingle(ConfChangeType.ADD_LEARNER_NODE, id)));
        new MembershipChangeRunner(local, goal, deadlineNanos, reply).advance(current);
    }

    /**
     * Promotes a learner and demotes a voter in one joint-consensus change. If the voter to demote is the leader, it
     * first transfers its leadership, and the request is retried on the new leader. The transfer can fail, for example
     * because the other voters' disks are full. In that case the old leader makes the change itself, and the new voters
     * then hold an election.
     */
    static void swap(
            LeaderTaskContext local,
            long learner,
            long voter,
            ConfState current,
            long deadlineNanos,
            Reply<VoidResult> reply) {
        Goal goal = Goal.of(List.of(
                new ConfChangeSingle(ConfChangeType.ADD_NODE, learner),
                new ConfChangeSingle(ConfChangeType.ADD_LEARNER_NODE, voter)));
        if (voter != local.node().id()) {
            new MembershipChangeRunner(local, goal, deadlineNanos, reply).advance(current);
            return;
        }
        // If the leadership transfer fails, this leader makes the change itself. Give that fallback a new, full
        // timeout. Otherwise the transfer could use up all the time on every retry, and the fallback would never
        // succeed.
        long timeoutNanos = deadlineNanos - local.clock().nanoTime();
        Reply<VoidResult> handedOver = ReplyCallbackFactory.of(reply::done, failure -> {
            if (failure.kind() == Failure.Kind.TRANSFERRING) {
                new MembershipChangeRunner(local, goal, local.clock().nanoTime() + timeoutNanos, reply)
                        .advance(current);
            } else {
                reply.failed(failure);
            }
        });
        new MembershipChangeRunner(local, goal, deadlineNanos, handedOver).leaveToSuccessor(current);
    }

    /** Proposes the next step of the change, provided that the configuration is still {@code current}. */
    void advance(ConfState current) {
        VoterChange change = VoterChange.of(current, goal.changes());
        Failure refusal = refusal(change);
        if (refusal != null) {
            fail(refusal);
        } else if (change.gaining().isEmpty() && change.losing().isEmpty()) {
            finish(current);
        } else if (change.newcomers().isEmpty() || goal.need() == NewVoterQuorumCheck.Need.ALL) {
            check(change, deadlineNanos, ReplyCallbackFactory.of(proven -> changeVoters(change), this::fail));
        } else if (change.hasMajority(VoterChange.without(change.voters(), change.newcomers()))) {
            long nowNanos = local.clock().nanoTime();
            check(
                    change,
                    nowNanos + Math.min(QUICK_CHECK_NANOS, (deadlineNanos - nowNanos) / 2),
                    ReplyCallbackFactory.of(proven -> changeVoters(change), failure -> addAsLearners(change)));
        } else {
            addAsLearners(change);
        }
    }

    /**
     * Handles a change that demotes or removes the leader itself. Checks that the change is safe, and then transfers
     * leadership to an up-to-date voter, which makes the change when the request is retried.
     */
    void leaveToSuccessor(ConfState current) {
        VoterChange change = VoterChange.of(current, goal.changes());
        Failure refusal = refusal(change);
        if (refusal != null) {
            fail(refusal);
            return;
        }
        check(change, deadlineNanos, ReplyCallbackFactory.onDone(reply, proven -> {
            if (local.finishTasks()) {
                local.handOver(VoterChange.without(proven, change.gaining()), false, deadlineNanos, reply);
            } else {
                reply.failed(local.awaitingTasks());
            }
        }));
    }

    private @Nullable Failure refusal(VoterChange change) {
        if (change.before().isJoint()) {
            return NewVoterQuorumCheck.retryable("the configuration is joint and must be left first");
        }
        if (change.voters().isEmpty()) {
            return ReplyCallbackFactory.refused("no voter would be left, but a cluster needs at least one");
        }
        long removed = removedVoters(change);
        int voters = change.before().voters().size();
        if (removed > 1 && 2 * removed >= voters && local.rules().waitsForSilentVoters()) {
            return ReplyCallbackFactory.refused("changes: " + removed + " of " + voters
                    + " voters would be removed together, which is half of them or more; remove them one at a time");
        }
        String refusal =
                local.rules().releaseRefusal(VoterChange.without(change.losing(), goal.unawaited()), change.voters());
        return refusal == null ? null : ReplyCallbackFactory.refused(refusal);
    }

    private long removedVoters(VoterChange change) {
        return changesOf(ConfChangeType.REMOVE_NODE, change.losing())
                .filter(goal.changes()::contains)
                .count();
    }

    private void check(VoterChange change, long checkDeadlineNanos, Reply<List<Long>> proven) {
        Reply<VoidResult> next = ReplyCallbackFactory.onDone(
                proven,
                possible -> new NewVoterQuorumCheck(local, change, goal.need(), joiners, checkDeadlineNanos, proven)
                        .begin());
        local.rules()
                .checkRelease(
                        VoterChange.without(change.losing(), goal.unawaited()), change.voters(), deadlineNanos, next);
    }

    private void addAsLearners(VoterChange change) {
        joiners = change.newcomers();
        prepare(changesOf(ConfChangeType.ADD_LEARNER_NODE, joiners), change.before());
    }

    private void changeVoters(VoterChange change) {
        if (removedVoters(change) == 0
                || (change.keepsOldMajority() && !local.rules().releasesVoters())) {
            finish(change.before());
        } else {
            prepare(
                    Stream.concat(
                            changesOf(ConfChangeType.ADD_NODE, change.gaining()),
                            changesOf(ConfChangeType.ADD_LEARNER_NODE, change.losing())),
                    change.before());
        }
    }

    private static Stream<ConfChangeSingle> changesOf(ConfChangeType type, List<Long> ids) {
        return ids.stream().map(id -> new ConfChangeSingle(type, id));
    }

    private void prepare(Stream<ConfChangeSingle> changes, ConfState current) {
        submit(
                changes.toList(),
                ConfChangeTransition.AUTO,
                current,
                ReplyCallbackFactory.of(
                        next -> {
                            reached = next;
                            resume(next);
                        },
                        this::fail));
    }

    /**
     * Continues the membership change after one of its steps has been applied. Fails instead if another request has
     * changed the role of one of the affected members in the meantime.
     */
    private void resume(ConfState last) {
        local.withMembership(deadlineNanos, ReplyCallbackFactory.<VoidResult>of(reply::done, this::fail), members -> {
            for (ConfChangeSingle change : goal.changes()) {
                long id = change.nodeId();
                MemberTable.Details added = goal.updates().get(id);
                if (role(last, id) != role(members.configuration(), id)
                        || (added != null && local.rules().additionRefusal(id, added.address(), members) != null)) {
                    fail(ReplyCallbackFactory.refused(
                            "another request has changed " + MemberIds.nameOf(id) + " meanwhile"));
                    return;
                }
            }
            advance(members.configuration());
        });
    }

    /**
     * Returns a node's role, expressed as the change type that leads to it. In a joint configuration, returns the role
     * that the node will have after that configuration is left.
     */
    private static ConfChangeType role(ConfState configuration, long id) {
        if (configuration.voters().contains(id)) {
            return ConfChangeType.ADD_NODE;
        }
        return configuration.learners().contains(id)
                        || configuration.learnersNext().contains(id)
                ? ConfChangeType.ADD_LEARNER_NODE
                : ConfChangeType.REMOVE_NODE;
    }

    static List<Long> idsOf(ConfChangeType type, List<ConfChangeSingle> changes) {
        return changes.stream()
                .filter(change -> change.type() == type)
                .map(ConfChangeSingle::nodeId)
                .toList();
    }

    private void finish(ConfState current) {
        List<Long> removed = VoterChange.without(idsOf(ConfChangeType.REMOVE_NODE, goal.changes()), goal.unawaited());
        afterRelease(removed, () -> submitLast(current));
    }

    private void afterRelease(List<Long> ids, Runnable next) {
        local.rules()
                .awaitRelease(local, ids, deadlineNanos, ReplyCallbackFactory.of(released -> next.run(), failure -> {
                    if (failure.kind() == Failure.Kind.REFUSED_CONFIG
                            && goal.changes().size() == 1) {
                        // While this change was waiting to remove a member that it had demoted, another request
                        // promoted that member again. Report a definite failure, because an unknown outcome would make
                        // the sender retry and undo the promotion.
                        reply.failed(failure);
                    } else {
                        fail(failure);
                    }
                }));
    }

    private void submitLast(ConfState current) {
        // Skip the members that earlier steps have already changed.
        List<Long> remaining = goal.changes().stream()
                .filter(change -> reached == null || change.type() != role(current, change.nodeId()))
                .map(ConfChangeSingle::nodeId)
                .toList();
        submit(
                goal.changes().stream()
                        .filter(change -> remaining.contains(change.nodeId()))
                        .toList(),
                goal.transition(),
                current,
                ReplyCallbackFactory.of(
                        next -> {
                            reached = next;
                            List<Long> learners = idsOf(ConfChangeType.ADD_LEARNER_NODE, goal.changes());
                            afterRelease(
                                    VoterChange.without(learners, goal.unawaited()), () -> reply.done(VoidResult.DONE));
                        },
                        this::fail));
    }

    private void submit(
            List<ConfChangeSingle> changes,
            ConfChangeTransition transition,
            ConfState expected,
            Reply<ConfState> applied) {
        LogFormat format = local.replica().format();
        List<MemberTable.Details> context =
                changes.stream().map(change -> known(change.nodeId())).toList();
        SortedMap<Long, String> newcomers = MemberIds.byId();
        for (ConfChangeSingle change : changes) {
            if (change.type() != ConfChangeType.REMOVE_NODE && !expected.contains(change.nodeId())) {
                newcomers.put(change.nodeId(), known(change.nodeId()).address());
            }
        }
        local.newcomers()
                .admit(
                        newcomers,
                        deadlineNanos,
                        applied,
                        admitted -> local.node()
                                .changeConfiguration(
                                        new ConfChangeV2(transition, changes, format.changeContext(context)),
                                        format.nextContext(),
                                        expected,
                                        deadlineNanos,
                                        admitted));
    }

    /**
     * Returns the address and data directory ID to include in a configuration change for the given member. Every change
     * must include them, even a demotion. A node that runs the Rust library raftify replaces a member's stored address
     * with the one in the change, so it would otherwise lose the address.
     */
    private MemberTable.Details known(long id) {
        Map<Long, MemberTable.Details> members =
                local.replica().membership().table().members();
        return goal.updates().getOrDefault(id, members.getOrDefault(id, MemberTable.Details.NOTHING));
    }

    private void fail(Failure failure) {
        ConfState last = reached;
        if (last == null) {
            reply.failed(failure);
        } else if (failure.kind() == Failure.Kind.CHANGE_PENDING
                && deadlineNanos - local.clock().nanoTime() > RETRY_DELAY_NANOS) {
            local.timer().schedule(() -> resume(last), RETRY_DELAY_NANOS);
        } else {
            reply.failed(new Failure(
                    Failure.Kind.UNKNOWN,
                    failure.leader(),
                    "the change was partly applied (members: "
                            + local.replica().membership().text() + "), retry to complete it: " + failure.text(),
                    failure.reason()));
        }
    }
}
