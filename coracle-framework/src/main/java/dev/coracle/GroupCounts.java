package dev.coracle;

import java.util.List;

/**
 * Counts of a host's replicas by condition, as part of the host's {@link MemberReport}. Later versions may add record
 * components, so use the accessors rather than the constructor or record patterns.
 *
 * @param groups the number of groups in the cluster, as far as the host knows
 * @param leading the number of groups that the host leads
 * @param stalled the number of groups that the host leads but cannot serve, because the state machine or disk hangs, or
 *     the disk is full
 * @param leaderless the number of the host's replicas that are starting or have no known leader
 * @param stopped the number of the host's replicas that have stopped
 * @param behind the number of the host's replicas that know a leader, but are not ready or not voters yet
 */
public record GroupCounts(int groups, int leading, int stalled, int leaderless, int stopped, int behind) {
    /**
     * The placeholder for a standalone member, an unresponsive host, or a host whose version is too old to report
     * counts.
     */
    public static final GroupCounts UNKNOWN = new GroupCounts(-1, 0, 0, 0, 0, 0);

    /** Returns true if these are real counts, and false if they are the placeholder {@link #UNKNOWN}. */
    public boolean isKnown() {
        return groups >= 0;
    }

    /**
     * Returns the number of groups that cannot serve requests because they have no leader or their leader is stalled.
     * If any host responded without replica counts, only the groups with a stalled leader are counted.
     *
     * @param reports the reports of all hosts
     */
    public static int unserved(List<MemberReport> reports) {
        int groups = 0;
        int led = 0;
        int stalled = 0;
        int withoutLeader = 0;
        boolean complete = true;
        for (MemberReport report : reports) {
            GroupCounts counts = report.groups();
            complete &= counts.isKnown() || !report.isAnswered();
            groups = Math.max(groups, counts.groups);
            led += counts.leading;
            stalled += counts.stalled;
            withoutLeader += counts.leaderless + counts.stopped;
        }
        // The hosts report at different times, so during a leadership transfer no host may report leading a healthy
        // group. To avoid counting that group, never count more leaderless groups than there are replicas that know no
        // leader.
        return stalled + (complete ? Math.min(withoutLeader, Math.max(0, groups - led)) : 0);
    }
}
