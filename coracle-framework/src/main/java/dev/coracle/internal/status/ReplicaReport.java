package dev.coracle.internal.status;

import dev.coracle.GroupStatus;
import dev.coracle.MemberReport;
import java.util.List;
import java.util.Optional;

/**
 * What a host tells operators' tools about one replica. Ids are those of hosts.
 *
 * @param lastVoters the voters that the replica knows, or knew when it stopped; empty if it has not run in this process
 * @param silentHosts on a leader, the hosts whose replicas do not answer it
 * @param commit the last committed index in its log, whether or not it runs. 0 if the log has only the group's first members,
 *     and {@link #UNKNOWN} if its host's version does not say
 * @param lastIndex the last index in its log; {@link #UNKNOWN} if its files may be damaged
 */
public record ReplicaReport(
        GroupStatus status, List<Long> lastVoters, List<Long> silentHosts, long commit, long lastIndex) {
    public static final long UNKNOWN = -1;

    /** What follows from the status alone, which is all that older hosts send. */
    static ReplicaReport of(GroupStatus status) {
        long commit = status.state() == GroupStatus.State.RUNNING ? status.commit() : UNKNOWN;
        return new ReplicaReport(status, status.voters(), List.of(), commit, commit);
    }

    /** A member's report, as that of a replica in the group of all members. */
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
                // A host's groups are judged one by one, and may be exempt.
                Symptoms.waitsForReplica(member.unreadyReason()) ? "" : member.unreadyReason());
        return new ReplicaReport(status, voters, member.vitals().silentPeers(), member.commit(), member.lastIndex());
    }
}
