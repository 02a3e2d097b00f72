package dev.coracle.internal.hosts.members;

import dev.coracle.internal.catalogue.Assignment;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.state.Membership;
import dev.coracle.raft.ConfState;
import java.util.ArrayList;
import java.util.List;

/**
 * What a group's leader has to do so that the members are those of the group's row. The row may be out of date, so a member that
 * it does not list is left alone.
 *
 * @param additions the listed ids that the group has never had. They include leaving ones: only the removal of a member keeps a
 *     leader with an older row from adding it after the catalogue has forgotten it
 * @param removals the leaving members that may be removed now
 * @param removedKeys the keys of the listed replicas that the group has removed
 * @param hasArrived whether the target of a move votes, and no replica is left that could leave for it
 */
record MemberPlan(List<Long> additions, List<Long> removals, List<Long> removedKeys, boolean hasArrived) {
    static MemberPlan of(GroupRow row, Membership members, long leader) {
        ConfState configuration = members.configuration();
        if (configuration.isJoint()) {
            // Source and target are swapping their votes. The leader ends that by itself.
            return new MemberPlan(List.of(), List.of(), List.of(), false);
        }
        List<Long> additions = new ArrayList<>();
        List<Long> removals = new ArrayList<>();
        List<Long> removedKeys = new ArrayList<>();
        // A voter leaves only when its successors vote, so that the log is on no fewer disks than wanted.
        boolean allVote = configuration.voters().containsAll(row.staying());
        Assignment assignment = row.assignment();
        boolean successorsVote = allVote && (assignment == null || row.staying().size() >= assignment.minVoters());
        for (ReplicaRow replica : row.replicas()) {
            long id = replica.memberId();
            if (members.table().removed().contains(id)) {
                removedKeys.add(replica.key());
            } else if (!configuration.contains(id)) {
                additions.add(id);
            } else if (replica.leaving()
                    && (successorsVote || !configuration.voters().contains(id))) {
                removals.add(id);
            }
        }
        // The leader goes last, since it has to hand over for that.
        if (removals.remove(Long.valueOf(leader))) {
            removals.add(leader);
        }
        boolean hasArrived = row.target() != 0 && allVote && additions.isEmpty() && removals.isEmpty();
        return new MemberPlan(additions, removals, removedKeys, hasArrived);
    }

    boolean changesMembers() {
        return !additions.isEmpty() || !removals.isEmpty();
    }
}
