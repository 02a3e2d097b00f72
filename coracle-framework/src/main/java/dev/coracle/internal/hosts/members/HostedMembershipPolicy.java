package dev.coracle.internal.hosts.members;

import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupCatalogue;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaAssignment;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.request.LeaderMembershipPolicy;
import dev.coracle.internal.request.LeaderTaskContext;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfState;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The membership rules for the leader of a hosted group. Only the catalogue decides its members, and the root group
 * provides their addresses.
 */
public record HostedMembershipPolicy(GroupCatalogue catalogue, String group, long clusterId)
        implements LeaderMembershipPolicy {
    private static final String NO_JOINERS =
            "the members of a hosted group follow its hosts; let a host join their cluster instead";

    @Override
    public void reserveId(
            LeaderTaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reply.failed(ReplyCallbacks.refused(NO_JOINERS));
    }

    /**
     * Refuses everything except the promotion of a member that the catalogue wants to keep. A demotion that precedes a
     * removal must not be undone.
     */
    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        GroupRow row = catalogue.state().group(group);
        return row != null
                        && row.clusterId() == clusterId
                        && row.staying().contains(id)
                        && members.configuration().contains(id)
                        && (row.assignment() == null
                                || listsAll(row, members.configuration().voters()))
                ? null
                : MemberIds.nameOf(id) + " is not among the members that the leader's catalogue wants for \"" + group
                        + "\"";
    }

    /**
     * Returns whether a row lists all voters. Otherwise it is stale, and may still want the replica that a missing
     * voter has replaced.
     */
    private static boolean listsAll(GroupRow row, List<Long> voters) {
        return row.replicas().stream().map(ReplicaRow::memberId).toList().containsAll(voters);
    }

    /**
     * Returns the voter to demote together with a promotion, or 0. That is the source of a move, since a group in which
     * both source and target vote would not survive the loss of their zone. Among several leaving voters, the one most
     * likely to be lost is chosen. A group with fewer than three voters survives no loss anyway, and demotes none.
     */
    @Override
    public long yieldingVoter(LeaderTaskContext local, ConfState current) {
        CatalogueState state = catalogue.state();
        GroupRow row = state.group(group);
        ReplicaAssignment assignment = row == null ? null : row.assignment();
        if (row == null || assignment == null || current.voters().size() < Math.max(3, assignment.minVoters())) {
            return 0;
        }
        return row.replicas().stream()
                .filter(replica -> replica.leaving() && current.voters().contains(replica.memberId()))
                .max(Comparator.<ReplicaRow, Boolean>comparing(
                                replica -> !state.hosts().contains(replica.host()))
                        .thenComparing(replica -> local.contacts().addressOf(replica.memberId()) == null)
                        .thenComparingLong(replica -> local.contacts().silentNanos(replica.memberId())))
                .map(ReplicaRow::memberId)
                .orElse(0L);
    }

    /** Returns false, because a stopped replica must not delay the promotion of its replacement. */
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
