package dev.coracle.internal.catalogue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts over all rows of the catalogue. Immutable.
 *
 * @param replicas by host, including those that leave
 * @param staying the replicas that do not leave
 * @param leaders how many groups each host should lead
 * @param assigned the groups that run on only some of the hosts
 */
public record Census(
        Map<Long, Integer> replicas, Map<Share, Integer> staying, Map<Long, Integer> leaders, int assigned) {
    static final Census EMPTY = new Census(Map.of(), Map.of(), Map.of(), 0);

    /** The replicas of one type on one host. */
    public record Share(long host, String type) {}

    public int replicasOn(long host) {
        return replicas.getOrDefault(host, 0);
    }

    Census with(List<GroupRow> removed, List<GroupRow> added) {
        Census next = new Census(new HashMap<>(replicas), new HashMap<>(staying), new HashMap<>(leaders), 0);
        int difference = next.count(removed, -1) + next.count(added, 1);
        return new Census(next.replicas, next.staying, next.leaders, assigned + difference);
    }

    /** Returns the change in the number of assigned groups. */
    private int count(List<GroupRow> rows, int sign) {
        int difference = 0;
        for (GroupRow row : rows) {
            for (ReplicaRow replica : row.replicas()) {
                add(replicas, replica.host(), sign);
                add(staying, new Share(replica.host(), row.traits().type()), replica.leaving() ? 0 : sign);
            }
            add(leaders, row.leaderHost(), sign);
            difference += row.assignment() == null ? 0 : sign;
        }
        return difference;
    }

    private static <K> void add(Map<K, Integer> counts, K key, int amount) {
        if (counts.merge(key, amount, Integer::sum) == 0) {
            counts.remove(key);
        }
    }
}
