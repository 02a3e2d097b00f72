package dev.coracle.internal.hosts.members;

import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.raft.ConfState;
import java.util.ArrayList;
import java.util.List;

/**
 * The membership changes that a group's leader must make so that the group's members match its record in the cluster's
 * catalogue of groups. The record may be stale, so members that it does not list are left alone.
 *
 * @param additions the IDs of listed members that the group has never had. Even a replica that is listed as leaving is
 *     first added and then removed. The group remembers the removal, so a later leader with a stale record cannot add
 *     that replica.
 * @param removals the leaving members that can be removed now
 * @param removedKeys the catalogue's IDs (keys) of the listed replicas that the group has already removed
 * @param hasArrived whether a replica move is complete: the new replica is a voter, and no replica remains to be
 *     removed
 */
record MembershipChangePlan(List<Long> additions, List<Long> removals, List<Long> removedKeys, boolean hasArrived) {
    static MembershipChangePlan of(GroupMetadata group, Membership members, long leader) {
        ConfState configuration = members.configuration();
        if (configuration.isJoint()) {
            // A replica move is in progress: the new replica is becoming a voter, and the old one a learner. Do
            // nothing, because the leader leaves the joint configuration automatically.
            return new MembershipChangePlan(List.of(), List.of(), List.of(), false);
        }
        List<Long> additions = new ArrayList<>();
        List<Long> removals = new ArrayList<>();
        List<Long> removedKeys = new ArrayList<>();
        // Remove a voter only after its replacements have become voters. Otherwise the group would temporarily have
        // fewer copies of its log than required.
        boolean allVote = configuration.voters().containsAll(group.staying());
        ReplicaAssignment assignment = group.assignment();
        boolean successorsVote =
                allVote && (assignment == null || group.staying().size() >= assignment.minVoters());
        for (ReplicaMetadata replica : group.replicas()) {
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
        // Remove the leader last, since it has to hand over its leadership first.
        if (removals.remove(Long.valueOf(leader))) {
            removals.add(leader);
        }
        boolean hasArrived = group.target() != 0 && allVote && additions.isEmpty() && removals.isEmpty();
        return new MembershipChangePlan(additions, removals, removedKeys, hasArrived);
    }

    boolean changesMembers() {
        return !additions.isEmpty() || !removals.isEmpty();
    }
}
