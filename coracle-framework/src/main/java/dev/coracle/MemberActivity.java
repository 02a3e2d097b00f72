package dev.coracle;

import dev.coracle.node.Vitals;
import java.util.Map;

/**
 * What a member is busy with, and what has happened to it since it started; for monitoring. Later versions may add
 * components: use the accessors.
 *
 * @param leaderCommit the highest index that is committed as far as this member has been told. It may lack entries up to
 *     there
 * @param pendingProposals the entries that were proposed through this member as the leader, and are not committed yet
 * @param openRequestBytes what the requests under way count against {@link RaftBuilder#maxPendingBytes}
 * @param outstandingWrites the writes to the log that the disk has not finished
 * @param elections how often this member has asked the others for votes
 * @param leaderChanges how often it has learned of a new leader
 * @param failedCommands how many commands of this member's application have failed, by what happened; what has not happened
 *     is missing
 * @param failedReads how many reads of this member's application have failed, those whose query threw excepted
 * @param unreadyReason why the member is not {@linkplain RaftStatus#isReady ready}; empty if it is
 * @param vitals early signs of trouble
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
        Vitals vitals) {
    /** That of a member to which nothing has happened. */
    static final MemberActivity NONE = new MemberActivity(0, 0, 0, 0, 0, 0, Map.of(), 0);

    /** Copies the map. */
    public MemberActivity {
        failedCommands = Map.copyOf(failedCommands);
    }

    /** The activity of a member that is ready. */
    public MemberActivity(
            long leaderCommit,
            int pendingProposals,
            long openRequestBytes,
            int outstandingWrites,
            long elections,
            long leaderChanges,
            Map<RaftException.Kind, Long> failedCommands,
            long failedReads) {
        this(
                leaderCommit,
                pendingProposals,
                openRequestBytes,
                outstandingWrites,
                elections,
                leaderChanges,
                failedCommands,
                failedReads,
                "",
                Vitals.UNKNOWN);
    }
}
