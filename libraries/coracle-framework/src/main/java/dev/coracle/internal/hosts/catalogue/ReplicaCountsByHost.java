package dev.coracle.internal.hosts.catalogue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts how many replicas and leaders the cluster's catalogue of groups assigns to each host. Immutable.
 *
 * @param replicas the number of replicas on each host, including those that are being removed
 * @param staying the number of replicas that are not being removed, by host and group type
 * @param leaders the number of groups that each host should lead
 * @param assigned the number of groups that run on a subset of the hosts
 */
public record ReplicaCountsByHost(
        Map<Long, Integer> replicas, Map<Share, Integer> staying, Map<Long, Integer> leaders, int assigned) {
    static final ReplicaCountsByHost EMPTY = new ReplicaCountsByHost(Map.of(), Map.of(), Map.of(), 0);

    /** The key under which the replicas of one group type on one host are counted. */
    public record Share(long host, String type) {}

    public int replicasOn(long host) {
        return replicas.getOrDefault(host, 0);
    }

    ReplicaCountsByHost with(List<GroupMetadata> removed, List<GroupMetadata> added) {
        ReplicaCountsByHost next =
                new ReplicaCountsByHost(new HashMap<>(replicas), new HashMap<>(staying), new HashMap<>(leaders), 0);
        int difference = next.count(removed, -1) + next.count(added, 1);
        return new ReplicaCountsByHost(next.replicas, next.staying, next.leaders, assigned + difference);
    }

    /**
     * Adds the given groups' replicas and leaders to the counts, or subtracts them if {@code sign} is -1. Returns the
     * resulting change in the number of groups that run on only some of the hosts.
     */
    private int count(List<GroupMetadata> groups, int sign) {
        int difference = 0;
        for (GroupMetadata group : groups) {
            for (ReplicaMetadata replica : group.replicas()) {
                add(replicas, replica.host(), sign);
                add(staying, new Share(replica.host(), group.traits().type()), replica.leaving() ? 0 : sign);
            }
            add(leaders, group.leaderHost(), sign);
            difference += group.assignment() == null ? 0 : sign;
        }
        return difference;
    }

    private static <K> void add(Map<K, Integer> counts, K key, int amount) {
        if (counts.merge(key, amount, Integer::sum) == 0) {
            counts.remove(key);
        }
    }
}
