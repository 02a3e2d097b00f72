package dev.coracle.internal.catalogue;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Derives the next state of the catalogue from one entry. Every host must derive the same, in every version, so these rules are a
 * part of the log's format. Used once.
 */
final class Transition {
    private final SortedMap<String, GroupRow> groups;
    private final SortedMap<String, Integer> shards;
    private List<Long> hosts;
    private long nextGroup;
    private long nextKey;

    Transition(CatalogueState before) {
        groups = new TreeMap<>(before.groups());
        shards = new TreeMap<>(before.shards());
        hosts = before.hosts();
        nextGroup = before.nextGroup();
        nextKey = before.nextKey();
    }

    /** Creates the groups of declarations whose names are free, with a first member on each host. */
    CatalogueState create(List<Declaration> declarations, long seed) {
        Set<Long> clusterIds = new HashSet<>(Set.of(0L));
        groups.values().forEach(row -> clusterIds.add(row.clusterId()));
        for (Declaration declared : declarations) {
            if (declared.shards() > 0) {
                shards.put(declared.name(), declared.shards());
            }
            for (String name : declared.groupNames()) {
                long id = nextGroup++;
                // An odd factor spreads consecutive ids over all bits.
                long clusterId = (seed + id) * 0x9e37_79b9_7f4a_7c15L;
                while (!clusterIds.add(clusterId)) {
                    clusterId++;
                }
                List<ReplicaRow> replicas = new ArrayList<>();
                hosts.forEach(host -> replicas.add(new ReplicaRow(host, nextKey++, false)));
                groups.put(name, new GroupRow(id, name, declared.traits(), clusterId, hosts, 0, replicas));
            }
        }
        return state();
    }

    CatalogueState follow(List<Long> voters) {
        hosts = voters;
        groups.replaceAll((name, row) -> placed(row, Set.of()));
        return state();
    }

    CatalogueState forget(Set<Long> keys) {
        groups.replaceAll((name, row) -> placed(row, keys));
        return state();
    }

    /** The row without the forgotten replicas, with one on each host, and with all others leaving. */
    private GroupRow placed(GroupRow row, Set<Long> forgottenKeys) {
        List<ReplicaRow> replicas = new ArrayList<>();
        List<Long> emptyHosts = new ArrayList<>(hosts);
        for (ReplicaRow replica : row.replicas()) {
            if (!forgottenKeys.contains(replica.key())) {
                boolean stays = emptyHosts.remove(Long.valueOf(replica.host()));
                replicas.add(new ReplicaRow(replica.memberId(), replica.key(), !stays));
            }
        }
        int additions = row.additions();
        for (long host : emptyHosts) {
            additions++;
            replicas.add(new ReplicaRow((long) additions << Integer.SIZE | host, nextKey++, false));
        }
        replicas.sort(Comparator.comparingLong(ReplicaRow::host));
        return row.withReplicas(additions, replicas);
    }

    private CatalogueState state() {
        return new CatalogueState(hosts, groups, shards, nextGroup, nextKey);
    }
}
