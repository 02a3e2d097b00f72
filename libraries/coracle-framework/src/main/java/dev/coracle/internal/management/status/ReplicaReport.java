package dev.coracle.internal.management.status;

import dev.coracle.GroupStatus;
import dev.coracle.MemberReport;
import java.util.List;
import java.util.Optional;

/**
 * A host's report on one replica, for operator tools. All IDs are host IDs.
 *
 * @param lastVoters the voters in the replica's latest configuration, even if the replica has stopped; empty if it has
 *     not run in this process
 * @param silentHosts if the replica is the leader, the hosts whose replicas do not respond to it
 * @param commit the commit index of the replica's log, even if the replica is not running. It is 0 if the log contains
 *     nothing but the entries that add the initial members
 * @param lastIndex the last index of the replica's log, or {@link #UNKNOWN} if its files may be damaged
 */
public record ReplicaReport(
        GroupStatus status, List<Long> lastVoters, List<Long> silentHosts, long commit, long lastIndex) {
    public static final long UNKNOWN = -1;

    /** Converts a member's report to a replica report, treating the whole cluster as one group. */
    static ReplicaReport of(MemberReport member, List<Long> voters) {
        GroupStatus status = new GroupStatus(
                "",
                "",
                0,
                GroupStatus.State.RUNNING,
                member.leader(),
                member.term(),
                member.commit(),
                member.applied(),
                voters,
                member.vitals().toleratedFailures(),
                Optional.empty(),
                member.warnings(),
                // A host reports itself as not ready while any of its replicas is not ready. Leave that case out of
                // this report, because the replica's own report already shows it.
                WarningClassifier.waitsForReplica(member.unreadyReason()) ? "" : member.unreadyReason(),
                0,
                0);
        return new ReplicaReport(status, voters, member.vitals().silentPeers(), member.commit(), member.lastIndex());
    }
}
