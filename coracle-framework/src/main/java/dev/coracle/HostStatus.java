package dev.coracle;

import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * What a host knows about itself and its groups. Later versions may add components: use the accessors.
 *
 * @param id the host's id
 * @param hosts all hosts, ascending by id, with their roles in the cluster of hosts
 * @param groups the declared and the recorded groups, in the order of their names
 */
public record HostStatus(long id, List<Member> hosts, List<GroupStatus> groups) {
    /** Copies the lists. */
    public HostStatus {
        hosts = List.copyOf(hosts);
        groups = List.copyOf(groups);
    }

    /** How many groups this host leads. */
    public int leading() {
        return count(group -> group.leader() == id);
    }

    /** How many replicas are starting, or run without a known leader. */
    public int leaderless() {
        return count(group -> group.state() != GroupStatus.State.STOPPED && group.leader() == 0);
    }

    /** How many replicas have stopped. */
    public int stopped() {
        return count(group -> group.state() == GroupStatus.State.STOPPED);
    }

    /** How many of the groups that this host leads would lose their majority with one more voter. */
    public int toleratingNoFailure() {
        return count(group -> group.toleratedFailures() == 0);
    }

    /**
     * The groups that need attention most: those without a known leader, stopped ones, those with warnings, those that are not
     * ready, those that tolerate no failure, and then those with the most entries to apply.
     *
     * @param limit the greatest number of groups; not negative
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
