package dev.coracle.internal.catalogue;

import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import dev.coracle.internal.catalogue.CatalogueCommand.Settle;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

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
    private boolean paused;

    Transition(CatalogueState before) {
        groups = new TreeMap<>(before.groups());
        shards = new TreeMap<>(before.shards());
        hosts = before.hosts();
        nextGroup = before.nextGroup();
        nextKey = before.nextKey();
        paused = before.paused();
    }

    /** Creates the groups of declarations whose names are free, with a first member on each host unless they are arranged. */
    CatalogueState create(List<Declaration> declarations, long seed, Map<String, Arrangement> arrangements) {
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
                Arrangement arranged = arrangements.get(name);
                List<Long> first = arranged == null ? hosts : arranged.hosts();
                Assignment assignment =
                        arranged == null ? null : arranged.assignment().withoutTarget();
                first.forEach(host -> replicas.add(new ReplicaRow(host, nextKey++, false)));
                groups.put(name, new GroupRow(id, name, declared.traits(), clusterId, first, 0, replicas, assignment));
            }
        }
        return state();
    }

    CatalogueState follow(List<Long> voters) {
        hosts = voters;
        groups.replaceAll((name, row) -> row.assignment() == null ? placed(row, hosts, Set.of(), null) : row);
        return state();
    }

    CatalogueState forget(Set<Long> keys) {
        groups.replaceAll((name, row) -> row.assignment() == null ? placed(row, hosts, keys, null) : row);
        return state();
    }

    CatalogueState rearrange(List<Rearrange.Step> steps) {
        for (Rearrange.Step step : steps) {
            Arrangement next = step.arrangement();
            groups.put(step.expected().name(), placed(step.expected(), next.hosts(), Set.of(), next.assignment()));
        }
        return state();
    }

    CatalogueState settle(List<Settle.Report> reports) {
        reports.forEach(report -> groups.computeIfPresent(report.group(), (name, row) -> settled(row, report)));
        return state();
    }

    private static GroupRow settled(GroupRow row, Settle.Report report) {
        Assignment assignment = row.assignment();
        if (assignment == null) {
            return row;
        }
        ReplicaRow target = row.replicaOn(assignment.target());
        return row.with(
                row.additions(),
                row.replicas().stream()
                        .filter(replica -> !report.removed() || replica.key() != report.key())
                        .toList(),
                target != null && target.key() == report.key() ? assignment.withoutTarget() : assignment);
    }

    CatalogueState pause(boolean value) {
        paused = value;
        return state();
    }

    /** The row without the forgotten replicas, with one on each wanted host, and with all others leaving. */
    private GroupRow placed(GroupRow row, List<Long> wanted, Set<Long> forgottenKeys, @Nullable Assignment assignment) {
        List<ReplicaRow> replicas = new ArrayList<>();
        List<Long> emptyHosts = new ArrayList<>(wanted);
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
        return row.with(additions, replicas, assignment);
    }

    private CatalogueState state() {
        return new CatalogueState(hosts, groups, shards, nextGroup, nextKey, paused);
    }
}
