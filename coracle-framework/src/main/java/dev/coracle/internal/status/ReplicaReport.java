package dev.coracle.internal.status;

import dev.coracle.GroupStatus;
import dev.coracle.MemberReport;
import java.util.List;
import java.util.Optional;

/**
 * A host's report on one replica, for operator tools. All IDs are host IDs.
 *
 * @param lastVoters the voters that the replica knows, or knew when it stopped; empty if it has not run in this process
 * @param silentHosts on a leader, the hosts whose replicas do not respond to it
 * @param commit the commit index of the replica's log, whether or not it is running; 0 if the log has only the group's
 *     initial members, and {@link #UNKNOWN} if the host's version does not report it
 * @param lastIndex the last index of the replica's log, or {@link #UNKNOWN} if its files may be damaged
 */
public record ReplicaReport(
        GroupStatus status, List<Long> lastVoters, List<Long> silentHosts, long commit, long lastIndex) {
    public static final long UNKNOWN = -1;

    /** Derives a report from the status alone, which is all that older hosts send. */
    static ReplicaReport of(GroupStatus status) {
        long commit = status.state() == GroupStatus.State.RUNNING ? status.commit() : UNKNOWN;
        return new ReplicaReport(status, status.voters(), List.of(), commit, commit);
    }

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
                // If a host is unready only because of one of its groups, treat its root group member as ready. Each
                // group is evaluated separately.
                WarningClassifier.waitsForReplica(member.unreadyReason()) ? "" : member.unreadyReason());
        return new ReplicaReport(status, voters, member.vitals().silentPeers(), member.commit(), member.lastIndex());
    }
}
