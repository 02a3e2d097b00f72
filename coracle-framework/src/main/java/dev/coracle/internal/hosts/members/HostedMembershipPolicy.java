package dev.coracle.internal.hosts.members;

import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.catalogue.CatalogueGroupRecord;
import dev.coracle.internal.catalogue.CatalogueReplicaRecord;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupCatalogue;
import dev.coracle.internal.catalogue.ReplicaAssignment;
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
     * Refuses to add members, and allows a promotion only if the catalogue says that the member is to stay. This keeps
     * a voter that was demoted for removal from being promoted again.
     */
    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        CatalogueGroupRecord row = catalogue.state().group(group);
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
     * Returns whether a group's catalogue row lists all of the group's current voters. If not, the row is stale, and
     * may still list a replica that has since been replaced.
     */
    private static boolean listsAll(CatalogueGroupRecord row, List<Long> voters) {
        return row.replicas().stream()
                .map(CatalogueReplicaRecord::memberId)
                .toList()
                .containsAll(voters);
    }

    /**
     * Returns the voter to demote in the same configuration change as a promotion, or 0 if there is none. During a
     * replica move, the source is demoted when the target is promoted. If both voted, the group might not survive the
     * loss of their zone.
     *
     * <p>If several voters are leaving, the one most likely to fail is chosen. No voter is demoted in a group with
     * fewer than three voters, which survives no failure anyway.
     */
    @Override
    public long yieldingVoter(LeaderTaskContext local, ConfState current) {
        CatalogueState state = catalogue.state();
        CatalogueGroupRecord row = state.group(group);
        ReplicaAssignment assignment = row == null ? null : row.assignment();
        if (row == null || assignment == null || current.voters().size() < Math.max(3, assignment.minVoters())) {
            return 0;
        }
        return row.replicas().stream()
                .filter(replica -> replica.leaving() && current.voters().contains(replica.memberId()))
                .max(Comparator.<CatalogueReplicaRecord, Boolean>comparing(
                                replica -> !state.hosts().contains(replica.host()))
                        .thenComparing(replica -> local.contacts().addressOf(replica.memberId()) == null)
                        .thenComparingLong(replica -> local.contacts().silentNanos(replica.memberId())))
                .map(CatalogueReplicaRecord::memberId)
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
