package dev.coracle;

import java.util.List;

/**
 * The numbers of Raft groups on one host that are in each condition, such as leaderless or stopped. These counts are
 * part of the host's {@link MemberReport}. Later versions may add record components, so use the accessors rather than
 * the constructor or record patterns.
 *
 * @param groups the number of groups in the cluster, as far as the host knows
 * @param leading the number of groups that the host leads
 * @param stalled the number of groups that the host leads but cannot serve, because the state machine or disk hangs, or
 *     the disk is full
 * @param leaderless the number of the host's replicas that are starting or have no known leader
 * @param stopped the number of the host's replicas that have stopped
 * @param behind the number of the host's replicas that know a leader, but are not yet ready to serve requests or have
 *     not yet become voters
 */
public record GroupCounts(int groups, int leading, int stalled, int leaderless, int stopped, int behind) {
    /**
     * The value that a report contains if no counts are available. This is the case for a standalone member and for an
     * unresponsive host.
     */
    public static final GroupCounts UNKNOWN = new GroupCounts(-1, 0, 0, 0, 0, 0);

    /** Returns true if these are real counts, and false if they are the placeholder {@link #UNKNOWN}. */
    public boolean isKnown() {
        return groups >= 0;
    }

    /**
     * Returns the number of Raft groups in the cluster that cannot serve requests. A group is counted if it has no
     * leader, or if its leader is stalled by a hung state machine or by a hung or full disk.
     *
     * @param reports the reports of all hosts
     */
    public static int unserved(List<MemberReport> reports) {
        int groups = 0;
        int led = 0;
        int stalled = 0;
        int withoutLeader = 0;
        for (MemberReport report : reports) {
            GroupCounts counts = report.groups();
            groups = Math.max(groups, counts.groups);
            led += counts.leading;
            stalled += counts.stalled;
            withoutLeader += counts.leaderless + counts.stopped;
        }
        // Cap the number of leaderless groups at the number of leaderless or stopped replicas. The hosts report at
        // different times, so a healthy group may appear to have no leader while its leadership is being transferred.
        return stalled + Math.min(withoutLeader, Math.max(0, groups - led));
    }
}
