package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.ReplicaCountsByHost;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * Ranks hosts by load and zone. A host's load is the number of replicas and leaders that it will have after the planned
 * moves.
 */
final class HostLoadRanking {

    private final HostZonesAndCapacities hostInfo;
    private final String leaderZone;
    private final Map<ReplicaCountsByHost.Share, Integer> ofTypes;
    private final Map<Long, Integer> totals = new HashMap<>();
    private final Map<Long, Integer> leaders;
    private final Map<Long, Integer> leaving;

    HostLoadRanking(GroupCatalogueState state, HostZonesAndCapacities hostInfo) {
        this.hostInfo = hostInfo;
        leaderZone = hostInfo.agreedLeaderZone(state.hosts()).orElse("");
        ReplicaCountsByHost replicaCounts = state.groups().census();
        ofTypes = new HashMap<>(replicaCounts.staying());
        leaders = new HashMap<>(replicaCounts.leaders());
        leaving = new HashMap<>(replicaCounts.replicas());
        ofTypes.forEach((share, count) -> totals.merge(share.host(), count, Integer::sum));
        leaving.replaceAll((host, all) -> all - replicas(host));
    }

    /** Returns whether a host has the maximum number of replicas. Replicas that are being moved away still count. */
    boolean isFull(long host) {
        return replicas(host) + leaving.getOrDefault(host, 0) >= GroupCatalogueState.MAX_REPLICAS;
    }

    /** Adds a group's replicas and leader to the counts, or subtracts them if {@code count} is -1. */
    void add(String type, Collection<Long> hosts, long leader, int count) {
        for (long host : hosts) {
            ofTypes.merge(new ReplicaCountsByHost.Share(host, type), count, Integer::sum);
            totals.merge(host, count, Integer::sum);
        }
        leaders.merge(leader, count, Integer::sum);
    }

    int replicas(long host, String type) {
        return ofTypes.getOrDefault(new ReplicaCountsByHost.Share(host, type), 0);
    }

    int replicas(long host) {
        return totals.getOrDefault(host, 0);
    }

    int leaders(long host) {
        return leaders.getOrDefault(host, 0);
    }

    /**
     * Returns how many of a group's replicas would have to move to other zones so that the group keeps its majority
     * when any one zone fails. A host without a zone counts as its own zone.
     */
    int zoneExcess(Collection<Long> hosts, int replicas) {
        Map<String, Integer> counts = new HashMap<>();
        hosts.stream()
                .map(hostInfo::zoneOf)
                .filter(zone -> !zone.isEmpty())
                .forEach(zone -> counts.merge(zone, 1, Integer::sum));
        int dispensable = Math.max(1, (replicas - 1) / 2);
        return counts.values().stream()
                .mapToInt(count -> Math.max(0, count - dispensable))
                .sum();
    }

    /**
     * Returns a comparator that sorts hosts by how many replicas of the given group type they have, and then by their
     * total number of replicas.
     */
    Comparator<Long> emptiestFirst(String type) {
        return Comparator.<Long>comparingInt(host -> replicas(host, type))
                .thenComparingInt(this::replicas)
                .thenComparingLong(host -> host);
    }

    /**
     * Returns whether moving a replica of the given group type from one host to another makes the hosts more evenly
     * loaded. It does if it reduces the difference between the two hosts' numbers of replicas of that type. If that
     * difference stays the same, the move must instead reduce the difference between their total numbers of replicas.
     * Every such move is a strict improvement, so rebalancing terminates.
     */
    boolean evensOut(String type, long from, long to) {
        int difference = replicas(from, type) - replicas(to, type);
        return difference >= 2 || (difference == 1 && replicas(from) - replicas(to) >= 2);
    }

    boolean isOutsideLeaderZone(long host) {
        return !leaderZone.isEmpty() && !leaderZone.equals(hostInfo.zoneOf(host));
    }

    /**
     * Returns the host that should lead a group. Hosts in the zone that is configured for leaders are preferred. Among
     * those, the host that leads the fewest groups is chosen.
     */
    long bestLeader(Collection<Long> hosts) {
        return hosts.stream()
                .min(Comparator.comparing(this::isOutsideLeaderZone)
                        .thenComparingInt(this::leaders)
                        .thenComparingLong(host -> host))
                .orElseThrow();
    }
}
