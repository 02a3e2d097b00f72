package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Create;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Dropped;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Found;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Settle;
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
 * Computes the catalogue's next state from one log entry. Every host in every version must compute the same state, so
 * these rules are part of the log format. An instance is used once.
 */
final class GroupCatalogueCommandApplier {
    private final GroupMetadataMap before;

    /** The metadata of the groups that the command has added or changed, by group name. */
    private final Map<String, GroupMetadata> changed = new TreeMap<>();

    private List<GroupMetadata> deleted = List.of();
    private SortedMap<String, Integer> shards;
    private List<Long> hosts;
    private long nextGroup;
    private long nextKey;
    private boolean paused;
    private DeletedGroupRecords deletions;

    GroupCatalogueCommandApplier(GroupCatalogueState state) {
        before = state.groups();
        shards = state.shards();
        hosts = state.hosts();
        nextGroup = state.nextGroup();
        nextKey = state.nextKey();
        paused = state.paused();
        deletions = state.deletions();
    }

    /**
     * Records the groups that the application declares on its host builder. Creates the groups in {@code missing}. The
     * groups in {@code adopted} were already created at run time, so they are only marked as declared.
     */
    GroupCatalogueState declare(
            List<GroupDeclaration> missing,
            long seed,
            Map<String, DesiredGroupHosts> layouts,
            List<GroupMetadata> adopted) {
        Set<Long> clusterIds = new HashSet<>(Set.of(0L));
        before.values().forEach(group -> clusterIds.add(group.clusterId()));
        missing.forEach(declared -> add(declared, seed, layouts, clusterIds, false));
        adopted.forEach(group -> put(group.declared()));
        return state();
    }

    /**
     * Creates groups that are requested at run time. The new groups' cluster IDs are derived from a random seed. A
     * collision with an existing group is so unlikely that this method does not check for one.
     */
    GroupCatalogueState create(Create command) {
        Set<Long> clusterIds = new HashSet<>(Set.of(0L));
        for (GroupDeclaration declared : command.declare().declarations()) {
            add(declared, command.declare().seed(), command.layouts(), clusterIds, takeName(declared));
        }
        return state();
    }

    /**
     * Removes a new group's name from the list of deleted groups that the application had declared at startup. Returns
     * true if the name was not on that list.
     */
    private boolean takeName(GroupDeclaration declared) {
        boolean isNew = !deletions.declared().contains(declared.name());
        deletions = deletions.withDeclared(declared.name(), false);
        return isNew;
    }

    /**
     * Adds the groups of one declaration. Each group gets an initial member on every host that was chosen for it (its
     * layout), or on all hosts if none were chosen.
     */
    private void add(
            GroupDeclaration declared,
            long seed,
            Map<String, DesiredGroupHosts> layouts,
            Set<Long> clusterIds,
            boolean created) {
        setShards(declared.name(), declared.shards());
        for (String name : declared.groupNames()) {
            long id = nextGroup++;
            // Multiply by a large odd constant, so that consecutive group IDs give very different cluster IDs.
            long clusterId = (seed + id) * 0x9e37_79b9_7f4a_7c15L;
            while (!clusterIds.add(clusterId)) {
                clusterId++;
            }
            List<ReplicaMetadata> replicas = new ArrayList<>();
            DesiredGroupHosts arranged = layouts.get(name);
            List<Long> first = arranged == null ? hosts : arranged.hosts();
            ReplicaAssignment assignment =
                    arranged == null ? null : arranged.assignment().withoutTarget();
            first.forEach(host -> replicas.add(new ReplicaMetadata(host, nextKey++, false)));
            put(new GroupMetadata(
                    id, name, declared.traits(), clusterId, first, 0, replicas, assignment, created, null));
        }
    }

    private void setShards(String set, int count) {
        if (shards.getOrDefault(set, 0) != count) {
            shards = new TreeMap<>(shards);
            shards.put(set, count);
            shards.remove(set, 0);
        }
    }

    GroupCatalogueState delete(String name, List<GroupMetadata> groups, boolean inDoubt) {
        deleted = groups;
        setShards(name, 0);
        deletions = deletions
                .with(groups.stream().map(PendingGroupDeletion::of).toList())
                .withDeclared(name, !groups.get(0).created());
        if (inDoubt) {
            deletions = deletions.withInDoubt(List.of(groups.get(0).id()));
        }
        return state();
    }

    GroupCatalogueState cancelDeletes(long epoch) {
        deletions = deletions.withEpochAtLeast(epoch);
        return state();
    }

    GroupCatalogueState dropped(List<Dropped.Stop> reports) {
        Map<String, PendingGroupDeletion> reported = new TreeMap<>();
        for (Dropped.Stop report : reports) {
            PendingGroupDeletion deletion =
                    reported.getOrDefault(report.group(), deletions.pending().get(report.group()));
            if (deletion != null && deletion.metadata().id() == report.id()) {
                reported.put(report.group(), deletion.without(report.host(), Math.max(0, report.voters())));
            }
        }
        deletions = deletions.with(List.copyOf(reported.values()));
        return state();
    }

    GroupCatalogueState reserve(int count) {
        nextKey += count;
        return state();
    }

    GroupCatalogueState found(Found command) {
        // First add the new groups with no replicas. Applying the restore plans below then gives each group its one
        // replica.
        for (GroupDeclaration declared : command.declarations()) {
            boolean created = takeName(declared);
            setShards(declared.name(), declared.shards());
            for (String name : declared.groupNames()) {
                put(new GroupMetadata(
                        nextGroup++, name, declared.traits(), 0, List.of(), 0, List.of(), null, created, null));
            }
        }
        command.foundings()
                .forEach(restorePlan ->
                        put(founded(Objects.requireNonNull(metadata(restorePlan.group())), restorePlan)));
        return state();
    }

    private GroupMetadata founded(GroupMetadata old, GroupRestorePlan restorePlan) {
        int replicas = restorePlan.replicas();
        GroupMetadata group = new GroupMetadata(
                old.id(),
                old.name(),
                old.traits(),
                restorePlan.clusterId(),
                List.of(),
                restorePlan.additions(),
                List.of(new ReplicaMetadata(
                        restorePlan.memberId(), restorePlan.seed().key(), false)),
                replicas == 0
                        ? null
                        : new ReplicaAssignment(replicas, Math.min(replicas, hosts.size()), restorePlan.host(), 0),
                old.created(),
                restorePlan.seed());
        return replicas == 0 ? placed(group, hosts, Set.of(), null) : group;
    }

    GroupCatalogueState follow(List<Long> voters) {
        hosts = voters;
        return forget(Set.of());
    }

    GroupCatalogueState forget(Set<Long> keys) {
        before.values().stream()
                .filter(group -> group.assignment() == null)
                .forEach(group -> put(placed(group, hosts, keys, null)));
        return state();
    }

    GroupCatalogueState rearrange(List<Rearrange.Step> steps) {
        for (Rearrange.Step step : steps) {
            DesiredGroupHosts next = step.layout();
            put(placed(step.expected(), next.hosts(), Set.of(), next.assignment()));
        }
        return state();
    }

    GroupCatalogueState settle(List<Settle.Report> reports) {
        reports.forEach(report ->
                Optional.ofNullable(metadata(report.group())).ifPresent(group -> put(settled(group, report))));
        return state();
    }

    private static GroupMetadata settled(GroupMetadata group, Settle.Report report) {
        ReplicaAssignment assignment = group.assignment();
        if (assignment == null) {
            return group;
        }
        ReplicaMetadata target = group.replicaOn(assignment.target());
        return group.with(
                group.additions(),
                group.replicas().stream()
                        .filter(replica -> !report.removed() || replica.key() != report.key())
                        .toList(),
                target != null && target.key() == report.key() ? assignment.withoutTarget() : assignment);
    }

    GroupCatalogueState pause(boolean value) {
        paused = value;
        return state();
    }

    /**
     * Returns a copy of a group's metadata with a replica on each of the {@code wanted} hosts. Replicas on other hosts
     * are marked for removal. {@code forgottenKeys} identifies the replicas that have already left the group, which are
     * omitted.
     */
    private GroupMetadata placed(
            GroupMetadata group, List<Long> wanted, Set<Long> forgottenKeys, @Nullable ReplicaAssignment assignment) {
        List<ReplicaMetadata> replicas = new ArrayList<>();
        List<Long> emptyHosts = new ArrayList<>(wanted);
        for (ReplicaMetadata replica : group.replicas()) {
            if (!forgottenKeys.contains(replica.key())) {
                boolean stays = emptyHosts.remove(Long.valueOf(replica.host()));
                replicas.add(new ReplicaMetadata(replica.memberId(), replica.key(), !stays));
            }
        }
        int additions = group.additions();
        for (long host : emptyHosts) {
            additions++;
            replicas.add(new ReplicaMetadata((long) additions << Integer.SIZE | host, nextKey++, false));
        }
        replicas.sort(Comparator.comparingLong(ReplicaMetadata::host));
        return group.with(additions, replicas, assignment);
    }

    private @Nullable GroupMetadata metadata(String name) {
        return changed.getOrDefault(name, before.get(name));
    }

    private void put(GroupMetadata group) {
        Check.that(
                group.id() < nextGroup && group.replicas().stream().allMatch(replica -> replica.key() < nextKey),
                "group %d has an id or a key that was not given out",
                group.id());
        changed.put(group.name(), group);
    }

    private GroupCatalogueState state() {
        return new GroupCatalogueState(
                hosts, before.with(deleted, changed.values()), shards, nextGroup, nextKey, paused, deletions);
    }
}
