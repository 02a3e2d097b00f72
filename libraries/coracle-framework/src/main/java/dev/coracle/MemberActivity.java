package dev.coracle;

import dev.coracle.node.Vitals;
import java.util.Map;

/**
 * Monitoring data about a member's current work, and counters since it started. Later versions may add record
 * components, so use the accessors rather than the constructor or record patterns.
 *
 * @param leaderCommit the highest commit index that this member has heard of, even if it does not have those entries
 *     yet
 * @param pendingProposals the number of entries that this member proposed as leader and that are not committed yet
 * @param openRequestBytes the size of the in-flight requests, as counted against {@link RaftBuilder#maxPendingBytes}
 * @param outstandingWrites the number of log writes that the disk has not completed
 * @param elections the number of elections that this member has started
 * @param leaderChanges the number of times that this member has learned of a new leader
 * @param failedCommands the number of failed commands that were proposed through this member, by kind of failure; kinds
 *     that have not occurred are absent
 * @param failedReads the number of failed reads through this member, excluding those whose query threw an exception
 * @param unreadyReason why the member is not {@linkplain RaftStatus#isReady ready}, or an empty string if it is ready
 * @param vitals health indicators that give early warning of problems
 * @param servesWithoutLeader applies only to a {@code RaftHost}. True if at least one of the host's groups still serves
 *     requests, although the host has no contact with the leader that manages the hosts
 * @param automaticRemovals the number of members that this member, as leader, has removed because of
 *     {@link RaftBuilder#removeLostAfter}
 */
public record MemberActivity(
        long leaderCommit,
        int pendingProposals,
        long openRequestBytes,
        int outstandingWrites,
        long elections,
        long leaderChanges,
        Map<RaftException.Kind, Long> failedCommands,
        long failedReads,
        String unreadyReason,
        Vitals vitals,
        boolean servesWithoutLeader,
        long automaticRemovals) {
    /** The activity of an idle, ready member, in which all counters are 0. */
    static final MemberActivity NONE = new MemberActivity(0, 0, 0, 0, 0, 0, Map.of(), 0, "", Vitals.UNKNOWN, false, 0);

    /** Creates an instance with an unmodifiable copy of the map. */
    public MemberActivity {
        failedCommands = Map.copyOf(failedCommands);
    }
}
