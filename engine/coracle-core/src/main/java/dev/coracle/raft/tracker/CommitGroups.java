package dev.coracle.raft.tracker;

import dev.coracle.raft.quorum.Groups;
import dev.coracle.raft.quorum.IdSet;
import java.util.Arrays;

/** The assignment of members to commit groups, such as data centers. Lookups do not allocate. */
public final class CommitGroups implements Groups {
    private IdSet ids = IdSet.EMPTY;

    /** The commit group (such as a data center) of each member, in the same order as {@link #ids}. No element is 0. */
    private long[] groups = {};

    /** Creates an assignment in which no member has a group. */
    public CommitGroups() {}

    @Override
    public long group(long id) {
        int position = ids.positionOf(id);
        return position < 0 ? 0 : groups[position];
    }

    /** Assigns a member to a commit group, such as a data center. Group 0 removes the member's assignment. */
    public void assign(long id, long group) {
        remove(id);
        if (group == 0) {
            return;
        }
        ids = ids.with(id);
        int position = ids.positionOf(id);
        long[] longer = Arrays.copyOf(groups, groups.length + 1);
        System.arraycopy(groups, position, longer, position + 1, groups.length - position);
        longer[position] = group;
        groups = longer;
    }

    /** Removes a member's assignment to a commit group, such as a data center, if it has one. */
    public void remove(long id) {
        int position = ids.positionOf(id);
        if (position < 0) {
            return;
        }
        ids = ids.without(id);
        long[] shorter = Arrays.copyOf(groups, groups.length - 1);
        System.arraycopy(groups, position + 1, shorter, position, shorter.length - position);
        groups = shorter;
    }

    /** Removes all assignments of members to commit groups, such as data centers. */
    public void clear() {
        ids = IdSet.EMPTY;
        groups = new long[0];
    }
}
