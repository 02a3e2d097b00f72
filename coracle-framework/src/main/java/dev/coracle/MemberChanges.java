package dev.coracle;

import dev.coracle.internal.membership.RoleChangeTask;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes of members for {@link Raft#change}, which changes the voters all at once or not at all. Immutable.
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

    /** No change yet. */
    public static MemberChanges none() {
        return NONE;
    }

    /** Makes a learner a voter. Nothing changes if it votes already. */
    public MemberChanges promote(long id) {
        return and(ConfChangeType.ADD_NODE, id);
    }

    /** Makes a voter a learner. Nothing changes if it is one already. */
    public MemberChanges demote(long id) {
        return and(ConfChangeType.ADD_LEARNER_NODE, id);
    }

    /** Removes a member. Nothing changes if it is none any more. */
    public MemberChanges remove(long id) {
        return and(ConfChangeType.REMOVE_NODE, id);
    }

    private MemberChanges and(ConfChangeType type, long id) {
        if (changes.stream().anyMatch(change -> change.nodeId() == id)) {
            throw new IllegalArgumentException(
                    "id: " + Long.toUnsignedString(id) + " is changed already; a member can be changed once at a time");
        }
        List<ConfChangeSingle> more = new ArrayList<>(changes);
        more.add(new ConfChangeSingle(type, id));
        return new MemberChanges(List.copyOf(more), expected);
    }

    /**
     * The changes are refused if the members are others than these, by id and by whether they vote: what was decided about
     * one configuration is not done to another.
     */
    public MemberChanges expecting(Collection<Member> members) {
        return new MemberChanges(changes, RoleChangeTask.Expected.of(members));
    }

    RoleChangeTask task() {
        if (changes.isEmpty()) {
            throw new IllegalArgumentException("changes: there are none, must be at least one");
        }
        return new RoleChangeTask(changes, expected);
    }
}
