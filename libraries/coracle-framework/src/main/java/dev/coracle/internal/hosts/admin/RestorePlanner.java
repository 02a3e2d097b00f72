package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Found;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.GroupRestorePlan;
import dev.coracle.internal.hosts.catalogue.RestoreSourceReplica;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.planner.PlacementPlanner;
import dev.coracle.internal.hosts.replicas.GroupTypeRegistry;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.node.Reply;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the hosts for groups that are restored into a running cluster. Once the restored logs are written, this class
 * records the groups in the catalogue, which activates them.
 */
public final class RestorePlanner {
    private final GroupCatalogueUpdater updater;
    private final GroupTypeRegistry types;
    private final RandomGenerator random;

    RestorePlanner(GroupCatalogueUpdater updater, GroupTypeRegistry types, RandomGenerator random) {
        this.updater = updater;
        this.types = types;
        this.random = random;
    }

    /**
     * Plans the restore of groups from a backup. For each group, reserves a unique replica number (its key) in the
     * cluster's catalogue of groups. The plan contains the request's group declarations, but takes each group type's
     * properties from this host's configuration.
     */
    public void plan(RestoreStep.Request request, long deadlineNanos, Reply<Found> caller) {
        Reply<Found> reply = updater.bounded(deadlineNanos, caller);
        AtomicReference<@Nullable Found> plan = new AtomicReference<>();
        updater.change(
                deadlineNanos,
                (state, answers) -> {
                    plan.set(plan(request, state, answers));
                    return new GroupCatalogueCommand.Reserve(
                            state.nextKey(), request.groups().size());
                },
                ReplyCallbackFactory.onDone(reply, state -> reply.done(Objects.requireNonNull(plan.get()))));
    }

    private Found plan(RestoreStep.Request request, GroupCatalogueState state, HostZonesAndCapacities answers) {
        List<GroupDeclaration> declarations = request.declarations().stream()
                .map(wanted -> new GroupDeclaration(
                        wanted.name(),
                        wanted.shards(),
                        NewGroupPreconditions.traitsOf(wanted.traits().type(), types),
                        0))
                .toList();
        Set<String> groups = Set.copyOf(request.groups());
        List<GroupMetadata> replaced = request.groups().stream()
                .flatMap(group -> Stream.ofNullable(state.group(group)))
                .toList();
        if (!replaced.isEmpty() && !request.replaces()) {
            throw new IllegalArgumentException("\"" + replaced.get(0).name()
                    + "\" exists. Restore it under another name, or replace it, which loses its current state");
        }
        NewGroupPreconditions.requireRoom(state, groups.size() - replaced.size());
        PlacementPlanner planner = new PlacementPlanner(state.without(replaced), answers);
        Map<String, GroupRestorePlan> foundings = new HashMap<>();
        for (GroupDeclaration declared : declarations) {
            requirePossible(declared, groups, state, answers);
            int replicas = types.replicas().getOrDefault(declared.traits().type(), 0);
            for (String group :
                    declared.groupNames().stream().filter(groups::contains).toList()) {
                GroupMetadata old = state.group(group);
                long host = planner.placeNow(group, declared.traits().type(), replicas)
                        .assignment()
                        .leader();
                // The replica's unique number (its key) becomes the upper 32 bits of its member ID. Keys are never
                // reused, so no earlier member can have had that ID.
                long key = state.nextKey() + foundings.size();
                foundings.put(
                        group,
                        new GroupRestorePlan(
                                group,
                                old == null ? 0 : old.clusterId(),
                                ClusterIds.restored(random.nextLong()),
                                key << Integer.SIZE | host,
                                new RestoreSourceReplica(key, 0),
                                replicas));
            }
        }
        if (foundings.size() != request.groups().size()) {
            throw new IllegalArgumentException("groups: each must be declared, and be named once");
        }
        return new Found(
                declarations,
                request.groups().stream()
                        .map(group -> Objects.requireNonNull(foundings.get(group)))
                        .toList(),
                0);
    }

    private static void requirePossible(
            GroupDeclaration declared, Set<String> groups, GroupCatalogueState state, HostZonesAndCapacities answers) {
        NewGroupPreconditions.requireAgreement(declared, state, answers);
        if (!state.deletions().awaited(declared.name()).isEmpty()) {
            throw new IllegalArgumentException(NewGroupPreconditions.notFree(declared.name(), state));
        }
        if (!state.has(declared.name()) && !groups.containsAll(declared.groupNames())) {
            throw new IllegalArgumentException("the set \"" + declared.name() + "\" does not exist, so all its "
                    + declared.shards() + " shards must be restored together");
        }
        state.all(declared.name()).stream()
                .filter(group -> groups.contains(group.name()))
                .forEach(group -> requireReachable(group, answers));
    }

    /**
     * Checks that a group's unreachable replicas are too few to form a majority. Unreachable replicas do not learn that
     * a restore has replaced the group. If they formed a majority, they could keep the old group running.
     */
    private static void requireReachable(GroupMetadata group, HostZonesAndCapacities answers) {
        List<Long> silent =
                group.hosts().stream().filter(answers.silent()::contains).toList();
        if (silent.size() > Math.max(0, group.staying().size() - 1) / 2) {
            throw new IllegalArgumentException("\"" + group.name() + "\" may still run on the hosts " + silent
                    + ", which do not answer; start them, or run `cluster remove ID --lost` for each."
                    + " If they have just restarted, try again");
        }
    }

    /** Records the restored groups in the catalogue, after their logs have been written. */
    public void commit(Found plan, long deadlineNanos, Reply<VoidResult> caller) {
        Reply<VoidResult> reply = updater.bounded(deadlineNanos, caller);
        updater.change(
                deadlineNanos,
                (state, answers) -> {
                    if (plan.foundings().stream()
                            .allMatch(restorePlan -> isDone(restorePlan, state.group(restorePlan.group())))) {
                        return null;
                    }
                    for (GroupRestorePlan restorePlan : plan.foundings()) {
                        GroupMetadata group = state.group(restorePlan.group());
                        if (!restorePlan.fits(group) || !state.hosts().contains(restorePlan.host())) {
                            throw new IllegalArgumentException("\"" + restorePlan.group()
                                    + "\" or its host has changed during the restore; try again");
                        }
                        Optional.ofNullable(group).ifPresent(old -> requireReachable(old, answers));
                    }
                    List<GroupDeclaration> added = plan.declarations().stream()
                            .filter(declared -> !state.has(declared.name()))
                            .toList();
                    return new Found(added, plan.foundings(), plan.applicationVersion());
                },
                ReplyCallbackFactory.withoutResult(reply));
    }

    private static boolean isDone(GroupRestorePlan restorePlan, @Nullable GroupMetadata group) {
        return group != null && group.clusterId() == restorePlan.clusterId();
    }
}
