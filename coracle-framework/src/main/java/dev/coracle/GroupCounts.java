package dev.coracle;

import java.util.List;

/**
 * A host's replicas in numbers, as its {@link MemberReport} has them. Later versions may add components: use the accessors.
 *
 * @param groups the groups that exist, as far as the host knows
 * @param leading those that it leads
 * @param stalled those that it leads but cannot serve, because their state machine or the disk hangs, or the disk is full
 * @param leaderless its replicas that are starting, or run without a known leader
 * @param stopped its replicas that have stopped
 * @param behind its replicas that know a leader, but are not ready or do not vote yet
 */
public record GroupCounts(int groups, int leading, int stalled, int leaderless, int stopped, int behind) {
    /** The value for a single member, and for a host that is silent or whose version does not count. */
    public static final GroupCounts UNKNOWN = new GroupCounts(-1, 0, 0, 0, 0, 0);

    /** Whether these are a host's numbers. */
    public boolean isKnown() {
        return groups >= 0;
    }

    /**
     * How many groups no host serves as their leader, so that their requests fail.
     *
     * @param reports those of all hosts. If one answers without numbers, only groups that are known to stall are counted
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
        // The hosts count at different moments, so a leadership that moves may be missed. Its replicas still know a
        // leader.
        return stalled + (complete ? Math.min(withoutLeader, Math.max(0, groups - led)) : 0);
    }
}
