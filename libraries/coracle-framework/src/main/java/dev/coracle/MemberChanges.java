package dev.coracle;

import dev.coracle.internal.management.membership.RoleChangeTask;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of membership changes for {@link Raft#change}, which changes the voters atomically.
 *
 * <pre>{@code
 * raft.change(MemberChanges.none().promote(4).remove(2).expecting(raft.members()));
 * }</pre>
 */
public final class MemberChanges {
    private static final MemberChanges NONE = new MemberChanges(List.of(), null);

    private final List<ConfChangeSingle> changes;
    private final RoleChangeTask.@Nullable Expected expected;

    private MemberChanges(List<ConfChangeSingle> changes, RoleChangeTask.@Nullable Expected expected) {
        this.changes = changes;
        this.expected = expected;
    }

    /** Returns an empty set of changes, to which promotions, demotions and removals can be added. */
    public static MemberChanges none() {
        return NONE;
    }

    /**
     * Returns these changes plus the promotion of a learner to a voter. The promotion has no effect if the member is
     * already a voter.
     *
     * @throws IllegalArgumentException if there is already a change for this member
     */
    public MemberChanges promote(long id) {
        return and(ConfChangeType.ADD_NODE, id);
    }

    /**
     * Returns these changes plus the demotion of a voter to a learner. The demotion has no effect if the member is
     * already a learner.
     *
     * @throws IllegalArgumentException if there is already a change for this member
     */
    public MemberChanges demote(long id) {
        return and(ConfChangeType.ADD_LEARNER_NODE, id);
    }

    /**
     * Returns these changes plus the removal of a member. The removal has no effect if the member has already been
     * removed.
     *
     * @throws IllegalArgumentException if there is already a change for this member
     */
    public MemberChanges remove(long id) {
        return and(ConfChangeType.REMOVE_NODE, id);
    }

    private MemberChanges and(ConfChangeType type, long id) {
        if (changes.stream().anyMatch(change -> change.nodeId() == id)) {
            throw new IllegalArgumentException(
                    "id: " + Long.toUnsignedString(id) + " appears twice; a request can change each member only once");
        }
        List<ConfChangeSingle> more = new ArrayList<>(changes);
        more.add(new ConfChangeSingle(type, id));
        return new MemberChanges(List.copyOf(more), expected);
    }

    /**
     * Returns these changes with a precondition: they are refused unless the current members have the same IDs and
     * voting status as the given members. This prevents a change from being applied after a concurrent membership
     * change.
     */
    public MemberChanges expecting(Collection<Member> members) {
        return new MemberChanges(changes, RoleChangeTask.Expected.of(members));
    }

    RoleChangeTask task() {
        if (changes.isEmpty()) {
            throw new IllegalArgumentException("changes: must not be empty");
        }
        return new RoleChangeTask(changes, expected);
    }
}
