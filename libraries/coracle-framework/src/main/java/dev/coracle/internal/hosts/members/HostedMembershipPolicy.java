package dev.coracle.internal.hosts.members;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.MembershipChangePolicy;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfState;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rules that the leader of a hosted group applies to membership changes. The group's members are decided only by
 * the catalogue of groups. The members' addresses come from the hosts' root group.
 */
public record HostedMembershipPolicy(GroupCatalogue catalogue, String group, long clusterId)
        implements MembershipChangePolicy {
    private static final String NO_JOINERS =
            "the members of a hosted group follow its hosts; let a host join their cluster instead";

    @Override
    public void reserveId(
            LeaderTaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reply.failed(ReplyCallbackFactory.refused(NO_JOINERS));
    }

    /**
     * Returns the reason for refusing to add or promote a member, or null if the request is allowed. Adding a member is
     * always refused. A promotion is allowed only if the cluster's catalogue of groups lists the member and is not
     * removing it. Otherwise a voter that was demoted in order to be removed could be promoted again.
     */
    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        GroupMetadata metadata = catalogue.state().group(group);
        return metadata != null
                        && metadata.clusterId() == clusterId
                        && metadata.staying().contains(id)
                        && members.configuration().contains(id)
                        && (metadata.assignment() == null
                                || listsAll(metadata, members.configuration().voters()))
                ? null
                : MemberIds.nameOf(id) + " is not among the members that the leader's catalogue wants for \"" + group
                        + "\"";
    }

    /**
     * Returns whether a group's entry in the cluster's catalogue of groups lists all of the group's current voters. If
     * not, the entry is outdated, and may list replicas that have already been replaced.
     */
    private static boolean listsAll(GroupMetadata group, List<Long> voters) {
        return group.replicas().stream().map(ReplicaMetadata::memberId).toList().containsAll(voters);
    }

    /**
     * Returns the voter to demote in the same configuration change that promotes a learner, or 0 if there is none. When
     * a replica moves between hosts, the old and the new replica must not be voters at the same time. They may be in
     * the same zone, whose loss could then cost the group its majority.
     *
     * <p>If several voters are being removed, the one most likely to fail is chosen. No voter is demoted in a group
     * with fewer than three voters, because such a group cannot survive a failure anyway.
     */
    @Override
    public long yieldingVoter(LeaderTaskContext local, ConfState current) {
        GroupCatalogueState state = catalogue.state();
        GroupMetadata metadata = state.group(group);
        ReplicaAssignment assignment = metadata == null ? null : metadata.assignment();
        if (metadata == null || assignment == null || current.voters().size() < Math.max(3, assignment.minVoters())) {
            return 0;
        }
        return metadata.replicas().stream()
                .filter(replica -> replica.leaving() && current.voters().contains(replica.memberId()))
                .max(Comparator.<ReplicaMetadata, Boolean>comparing(
                                replica -> !state.hosts().contains(replica.host()))
                        .thenComparing(replica -> local.contacts().addressOf(replica.memberId()) == null)
                        .thenComparingLong(replica -> local.contacts().silentNanos(replica.memberId())))
                .map(ReplicaMetadata::memberId)
                .orElse(0L);
    }

    /**
     * Returns false, so that a promotion does not wait for unresponsive voters. The unresponsive voter may be the
     * stopped replica that the promoted member replaces.
     */
    @Override
    public boolean waitsForSilentVoters() {
        return false;
    }

    @Override
    public boolean recordsAddresses() {
        return false;
    }

    @Override
    public String whyNoIncarnations() {
        return NO_JOINERS;
    }
}
