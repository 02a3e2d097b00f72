package dev.coracle.internal.catalogue;

import dev.coracle.internal.catalogue.CatalogueCommand.Create;
import dev.coracle.internal.catalogue.CatalogueCommand.Dropped;
import dev.coracle.internal.catalogue.CatalogueCommand.Found;
import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import dev.coracle.internal.catalogue.CatalogueCommand.Settle;
import dev.coracle.raft.Check;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Derives the next state of the catalogue from one entry. Every host must derive the same, in every version, so these rules are a
 * part of the log's format. Used once.
 */
final class Transition {
    private final Rows before;

    /** The rows that are new or changed, by name. */
    private final Map<String, GroupRow> changed = new TreeMap<>();

    private List<GroupRow> deleted = List.of();
    private SortedMap<String, Integer> shards;
    private List<Long> hosts;
    private long nextGroup;
    private long nextKey;
    private boolean paused;
    private Deletions deletions;

    Transition(CatalogueState state) {
        before = state.groups();
        shards = state.shards();
        hosts = state.hosts();
        nextGroup = state.nextGroup();
        nextKey = state.nextKey();
        paused = state.paused();
        deletions = state.deletions();
    }

    /** Creates the groups of declarations whose names are free, and marks some that exist as declared. */
    CatalogueState declare(
            List<Declaration> missing, long seed, Map<String, GroupLayout> layouts, List<GroupRow> adopted) {
        Set<Long> clusterIds = new HashSet<>(Set.of(0L));
        before.values().forEach(row -> clusterIds.add(row.clusterId()));
        missing.forEach(declared -> add(declared, seed, layouts, clusterIds, false));
        adopted.forEach(row -> put(row.declared()));
        return state();
    }

    /** The seed is random, which keeps the cluster ids apart without a look at all rows. */
    CatalogueState create(Create command) {
        Set<Long> clusterIds = new HashSet<>(Set.of(0L));
        for (Declaration declared : command.declare().declarations()) {
            add(declared, command.declare().seed(), command.layouts(), clusterIds, takeName(declared));
        }
        return state();
    }

    /** Returns whether no builder has ever declared the name. */
    private boolean takeName(Declaration declared) {
        boolean isNew = !deletions.declared().contains(declared.name());
        deletions = deletions.withDeclared(declared.name(), false);
        return isNew;
    }

    /** Gives each group a first member on each host, unless it is arranged. */
    private void add(
            Declaration declared, long seed, Map<String, GroupLayout> layouts, Set<Long> clusterIds, boolean created) {
        setShards(declared.name(), declared.shards());
        for (String name : declared.groupNames()) {
            long id = nextGroup++;
            // An odd factor spreads consecutive ids over all bits.
            long clusterId = (seed + id) * 0x9e37_79b9_7f4a_7c15L;
            while (!clusterIds.add(clusterId)) {
                clusterId++;
            }
            List<ReplicaRow> replicas = new ArrayList<>();
            GroupLayout arranged = layouts.get(name);
            List<Long> first = arranged == null ? hosts : arranged.hosts();
            Assignment assignment =
                    arranged == null ? null : arranged.assignment().withoutTarget();
            first.forEach(host -> replicas.add(new ReplicaRow(host, nextKey++, false)));
            put(new GroupRow(id, name, declared.traits(), clusterId, first, 0, replicas, assignment, created, null));
        }
    }

    private void setShards(String set, int count) {
        if (shards.getOrDefault(set, 0) != count) {
            shards = new TreeMap<>(shards);
            shards.put(set, count);
            shards.remove(set, 0);
        }
    }

    CatalogueState delete(String name, List<GroupRow> rows) {
        deleted = rows;
        setShards(name, 0);
        deletions = deletions
                .with(rows.stream().map(Deletion::of).toList())
                .withDeclared(name, !rows.get(0).created());
        return state();
    }

    CatalogueState dropped(List<Dropped.Stop> reports) {
        Map<String, Deletion> reported = new TreeMap<>();
        for (Dropped.Stop report : reports) {
            Deletion deletion =
                    reported.getOrDefault(report.group(), deletions.pending().get(report.group()));
            if (deletion != null && deletion.row().id() == report.id()) {
                reported.put(report.group(), deletion.without(report.host(), Math.max(0, report.voters())));
            }
        }
        deletions = deletions.with(List.copyOf(reported.values()));
        return state();
    }

    CatalogueState reserve(int count) {
        nextKey += count;
        return state();
    }

    CatalogueState found(Found command) {
        // The rows of new groups have no replicas until their foundings.
        for (Declaration declared : command.declarations()) {
            boolean created = takeName(declared);
            setShards(declared.name(), declared.shards());
            for (String name : declared.groupNames()) {
                put(new GroupRow(
                        nextGroup++, name, declared.traits(), 0, List.of(), 0, List.of(), null, created, null));
            }
        }
        command.foundings().forEach(founding -> put(founded(Objects.requireNonNull(row(founding.group())), founding)));
        return state();
    }

    private GroupRow founded(GroupRow old, Founding founding) {
        int replicas = founding.replicas();
        GroupRow row = new GroupRow(
                old.id(),
                old.name(),
                old.traits(),
                founding.clusterId(),
                List.of(),
                founding.additions(),
                List.of(new ReplicaRow(founding.memberId(), founding.seed().key(), false)),
                replicas == 0 ? null : new Assignment(replicas, Math.min(replicas, hosts.size()), founding.host(), 0),
                old.created(),
                founding.seed());
        return replicas == 0 ? placed(row, hosts, Set.of(), null) : row;
    }

    CatalogueState follow(List<Long> voters) {
        hosts = voters;
        return forget(Set.of());
    }

    CatalogueState forget(Set<Long> keys) {
        before.values().stream()
                .filter(row -> row.assignment() == null)
                .forEach(row -> put(placed(row, hosts, keys, null)));
        return state();
    }

    CatalogueState rearrange(List<Rearrange.Step> steps) {
        for (Rearrange.Step step : steps) {
            GroupLayout next = step.layout();
            put(placed(step.expected(), next.hosts(), Set.of(), next.assignment()));
        }
        return state();
    }

    CatalogueState settle(List<Settle.Report> reports) {
        reports.forEach(report -> Optional.ofNullable(row(report.group())).ifPresent(row -> put(settled(row, report))));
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

    private @Nullable GroupRow row(String name) {
        return changed.getOrDefault(name, before.get(name));
    }

    private void put(GroupRow row) {
        Check.that(
                row.id() < nextGroup && row.replicas().stream().allMatch(replica -> replica.key() < nextKey),
                "group %d has an id or a key that was not given out",
                row.id());
        changed.put(row.name(), row);
    }

    private CatalogueState state() {
        return new CatalogueState(
                hosts, before.with(deleted, changed.values()), shards, nextGroup, nextKey, paused, deletions);
    }
}
