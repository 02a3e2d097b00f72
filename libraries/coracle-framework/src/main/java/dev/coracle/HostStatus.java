package dev.coracle;

import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * One host's view of the cluster and its groups. Later versions may add record components, so use the accessors rather
 * than the constructor or record patterns.
 *
 * @param id the ID of the reporting host
 * @param hosts all hosts and their roles in the cluster, sorted by ID
 * @param groups the groups that exist in the cluster or are declared in this host's builder, sorted by name
 */
public record HostStatus(long id, List<Member> hosts, List<GroupStatus> groups) {
    /** Creates a status with unmodifiable copies of the lists. */
    public HostStatus {
        hosts = List.copyOf(hosts);
        groups = List.copyOf(groups);
    }

    /** Returns the number of groups that this host leads. */
    public int leading() {
        return count(group -> group.leader() == id);
    }

    /** Returns the number of this host's replicas that are starting or have no known leader. */
    public int leaderless() {
        return count(group -> group.state() != GroupStatus.State.STOPPED && group.leader() == 0);
    }

    /** Returns the number of this host's replicas that have stopped. */
    public int stopped() {
        return count(group -> group.state() == GroupStatus.State.STOPPED);
    }

    /** Returns the number of groups led by this host that would lose their majority if one more voter failed. */
    public int toleratingNoFailure() {
        return count(group -> group.toleratedFailures() == 0);
    }

    /**
     * Returns the groups that most need an operator's attention, worst first. Groups without a known leader come first,
     * followed by groups that have stopped, have warnings, are not ready, or cannot tolerate another failure. Ties are
     * sorted by the number of unapplied entries, highest first.
     *
     * @param limit the maximum number of groups to return, not negative
     */
    public List<GroupStatus> worst(int limit) {
        return groups.stream()
                .sorted(Comparator.comparing((GroupStatus group) -> group.leader() != 0)
                        .thenComparing(group -> group.state() != GroupStatus.State.STOPPED)
                        .thenComparing(group -> group.warnings().isEmpty())
                        .thenComparing(group -> group.unreadyReason().isEmpty())
                        .thenComparing(group -> group.toleratedFailures() != 0)
                        .thenComparingLong(group -> group.applied() - group.commit()))
                .limit(limit)
                .toList();
    }

    private int count(Predicate<GroupStatus> condition) {
        return (int) groups.stream().filter(condition).count();
    }
}
