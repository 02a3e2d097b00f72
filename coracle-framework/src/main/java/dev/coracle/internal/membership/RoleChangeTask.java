package dev.coracle.internal.membership;

import dev.coracle.Member;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.request.VoidTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Promotes, demotes and removes members, by one {@link Reconfiguration}. A leader that is to vote no more hands
 * leadership over, and leaves the rest to its successor.
 *
 * @param changes each of another member
 * @param expected the members to which the changes apply; null for any
 */
public record RoleChangeTask(
        List<ConfChangeSingle> changes, @Nullable Expected expected) implements VoidTask {
    /** Who votes and who learns in a configuration that is not joint. */
    public record Expected(SortedSet<Long> voters, SortedSet<Long> learners) {
        public static Expected of(Collection<Member> members) {
            SortedSet<Long> voters = sorted(List.of());
            SortedSet<Long> learners = sorted(List.of());
            members.forEach(member -> (member.role() == Member.Role.LEARNER ? learners : voters).add(member.id()));
            return new Expected(voters, learners);
        }

        private static SortedSet<Long> sorted(Collection<Long> ids) {
            SortedSet<Long> sorted = new TreeSet<>(Long::compareUnsigned);
            sorted.addAll(ids);
            return sorted;
        }

        private boolean isMetBy(ConfState configuration) {
            return !configuration.isJoint()
                    && voters.equals(sorted(configuration.voters()))
                    && learners.equals(sorted(configuration.learners()));
        }

        private void write(ByteWriter out) {
            for (SortedSet<Long> ids : List.of(voters, learners)) {
                out.int32(ids.size());
                ids.forEach(out::int64);
            }
        }

        private static Expected read(ByteReader in) throws MalformedException {
            return new Expected(ids(in), ids(in));
        }

        private static SortedSet<Long> ids(ByteReader in) throws MalformedException {
            SortedSet<Long> ids = sorted(List.of());
            for (int i = in.count("ids", 8); i > 0; i--) {
                ids.add(in.int64("id"));
            }
            return ids;
        }
    }

    @Override
    public int kind() {
        return CallKind.CHANGE_ROLES;
    }

    /** What was done already is left out; but the members are not those expected then. */
    @Override
    public boolean isIdempotent() {
        return expected == null;
    }

    @Override
    public void write(ByteWriter out) {
        out.int32(changes.size());
        changes.forEach(
                change -> out.int8(ChangeTypes.TYPES.indexOf(change.type())).int64(change.nodeId()));
        out.bool(expected != null);
        if (expected != null) {
            expected.write(out);
        }
    }

    public static RoleChangeTask read(ByteReader in) throws MalformedException {
        List<ConfChangeSingle> changes = new ArrayList<>();
        for (int i = in.count("changes", 9); i > 0; i--) {
            changes.add(new ConfChangeSingle(ChangeTypes.readType(in), in.int64("id")));
        }
        Expected expected = in.bool("expects") ? Expected.read(in) : null;
        in.end("changes of roles");
        return new RoleChangeTask(changes, expected);
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        local.withMembership(deadlineNanos, reply, members -> perform(members, local, deadlineNanos, reply));
    }

    /** The same on a leader that has just read its members. */
    void perform(Membership members, TaskContext local, long deadlineNanos, Reply<Done> reply) {
        ConfState now = members.configuration();
        List<ConfChangeSingle> open =
                changes.stream().filter(change -> !isDone(change, now)).toList();
        Reconfiguration steps = new Reconfiguration(local, Reconfiguration.Goal.of(open), deadlineNanos, reply);
        String refusal = refusal(members, open);
        if (refusal != null) {
            reply.failed(Replies.refused(refusal));
        } else if (open.isEmpty()) {
            reply.done(Done.DONE);
        } else if (open.stream()
                .anyMatch(change -> change.nodeId() == local.node().id())) {
            steps.leaveToSuccessor(now);
        } else {
            steps.advance(now);
        }
    }

    private static boolean isDone(ConfChangeSingle change, ConfState now) {
        return switch (change.type()) {
            case ADD_NODE -> now.voters().contains(change.nodeId());
            case ADD_LEARNER_NODE -> now.learners().contains(change.nodeId());
            case REMOVE_NODE -> !now.contains(change.nodeId());
            case UPDATE_NODE -> true;
        };
    }

    private @Nullable String refusal(Membership members, List<ConfChangeSingle> open) {
        ConfState now = members.configuration();
        if (expected != null && !expected.isMetBy(now)) {
            return "the members are " + members.text() + ", and not those that the change expects";
        }
        for (ConfChangeSingle change : open) {
            if (!now.contains(change.nodeId())) {
                return Ids.nameOf(change.nodeId()) + " is no member";
            }
        }
        return null;
    }
}
