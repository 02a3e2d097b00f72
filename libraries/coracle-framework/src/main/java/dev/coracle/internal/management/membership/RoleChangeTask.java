package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Promotes, demotes and removes members in a single membership change. If the leader itself would lose its vote, it
 * transfers leadership, and the new leader makes the change.
 *
 * @param changes the changes, at most one per member
 * @param expected the membership that must be in effect before the change, or null to accept any
 */
public record RoleChangeTask(
        List<ConfChangeSingle> changes, @Nullable Expected expected)
        implements DeclaredTask<RoleChangeTask, VoidResult> {
    public static final Rpc<RoleChangeTask, VoidResult> RPC = Rpc.of(
            16,
            Role.ADMINISTRATOR,
            Purpose.MEMBER_CHANGE,
            new WireFormat<>(RoleChangeTask::writeChanges, RoleChangeTask::read).exact("changes of roles"),
            NOTHING);

    /** The voters and learners that a change expects to find. A joint configuration never matches. */
    public record Expected(SortedSet<Long> voters, SortedSet<Long> learners) {
        public static Expected of(Collection<Member> members) {
            SortedSet<Long> voters = MemberIds.sorted(List.of());
            SortedSet<Long> learners = MemberIds.sorted(List.of());
            members.forEach(member -> (member.role() == Member.Role.LEARNER ? learners : voters).add(member.id()));
            return new Expected(voters, learners);
        }

        private boolean isMetBy(ConfState configuration) {
            return !configuration.isJoint()
                    && voters.equals(MemberIds.sorted(configuration.voters()))
                    && learners.equals(MemberIds.sorted(configuration.learners()));
        }
    }

    @Override
    public Rpc<RoleChangeTask, VoidResult> rpc() {
        return RPC;
    }

    /**
     * Returns true if {@code expected} is null. Otherwise the task cannot be retried safely: a partly successful first
     * attempt changes the membership, which then no longer matches {@code expected}.
     */
    @Override
    public boolean isIdempotent() {
        return expected == null;
    }

    private void writeChanges(ByteWriter out) {
        out.list(
                        changes,
                        (change, each) -> each.int8(ChangeMembersTask.TYPES.indexOf(change.type()))
                                .int64(change.nodeId()))
                .bool(expected != null);
        if (expected != null) {
            out.ids(expected.voters).ids(expected.learners);
        }
    }

    private static RoleChangeTask read(ByteReader in) throws MalformedException {
        return new RoleChangeTask(
                in.list(
                        "changes",
                        each -> new ConfChangeSingle(each.oneOf("type", ChangeMembersTask.TYPES), each.int64("id"))),
                in.bool("expects")
                        ? new Expected(MemberIds.sorted(in.ids("ids")), MemberIds.sorted(in.ids("ids")))
                        : null);
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        local.withMembership(deadlineNanos, reply, members -> perform(members, local, deadlineNanos, reply));
    }

    /** Performs the role changes. {@code members} is the current membership, which the leader has just read. */
    void perform(Membership members, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        ConfState current = members.configuration();
        List<ConfChangeSingle> remaining =
                changes.stream().filter(change -> !isDone(change, current)).toList();
        MembershipChangeRunner steps =
                new MembershipChangeRunner(local, MembershipChangeRunner.Goal.of(remaining), deadlineNanos, reply);
        Failure refusal = refusal(members, remaining);
        if (refusal != null) {
            reply.failed(refusal);
        } else if (remaining.isEmpty()) {
            List<Long> learners = MembershipChangeRunner.idsOf(ConfChangeType.ADD_LEARNER_NODE, changes);
            local.rules().awaitRelease(local, learners, deadlineNanos, reply);
        } else if (remaining.stream()
                .anyMatch(change -> change.nodeId() == local.node().id())) {
            steps.leaveToSuccessor(current);
        } else {
            steps.advance(current);
        }
    }

    private static boolean isDone(ConfChangeSingle change, ConfState current) {
        return switch (change.type()) {
            case ADD_NODE -> current.voters().contains(change.nodeId());
            case ADD_LEARNER_NODE -> current.learners().contains(change.nodeId());
            case REMOVE_NODE -> !current.contains(change.nodeId());
            case UPDATE_NODE -> true;
        };
    }

    private @Nullable Failure refusal(Membership members, List<ConfChangeSingle> remaining) {
        ConfState current = members.configuration();
        if (expected != null && !expected.isMetBy(current)) {
            return ReplyCallbackFactory.refused(
                    "the members are " + members.text() + ", and not those that the change expects");
        }
        for (ConfChangeSingle change : remaining) {
            if (!current.contains(change.nodeId())) {
                return ReplyCallbackFactory.noMember(change.nodeId());
            }
        }
        return null;
    }
}
