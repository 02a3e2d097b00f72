package dev.coracle.internal.hosts.root;

import dev.coracle.internal.hosts.catalogue.DesiredGroupHosts;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.planner.PlacementPlanner;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Chooses the hosts for a new group that the application has declared with a fixed number of replicas. The group is
 * created only if a majority of the hosts know its type and have free capacity.
 *
 * @param replicas the number of replicas of each group type, by type name
 */
record InitialReplicaPlacementPlanner(HostPlacementInfoCollector survey, Map<String, Integer> replicas)
        implements GroupCreationPlanner {
    @Override
    public void draft(GroupCatalogueState state, GroupCatalogueCommand.Declare missing, Consumer<Draft> next) {
        survey.ask(answers -> next.accept(draft(state, missing, answers)));
    }

    private Draft draft(
            GroupCatalogueState state, GroupCatalogueCommand.Declare missing, HostZonesAndCapacities answers) {
        List<Long> silent = answers.silent();
        if (!silent.isEmpty() && !state.hasAssignments()) {
            // The cluster's first groups with a fixed number of replicas wait for hosts that are still starting, so
            // that they are spread over all hosts.
            return new Draft(
                    null,
                    Map.of(),
                    "the first group with a number of replicas needs all hosts, and these do not answer: " + silent,
                    false);
        }
        PlacementPlanner planner = new PlacementPlanner(state, answers);
        List<GroupDeclaration> possible = new ArrayList<>();
        Map<String, DesiredGroupHosts> layouts = new TreeMap<>();
        Map<String, List<Long>> lacking = new TreeMap<>();
        String reason = "";
        boolean needsHosts = false;
        for (GroupDeclaration declared : missing.declarations()) {
            String type = declared.traits().type();
            List<Long> without = state.hosts().stream()
                    .filter(host -> answers.lacks(host, type))
                    .toList();
            if (planner.takers(type).size() > state.hosts().size() / 2) {
                try {
                    layouts.putAll(planner.place(declared, Objects.requireNonNull(replicas.get(type))));
                    possible.add(declared);
                } catch (IllegalArgumentException full) {
                    reason = full.getMessage() + ". Add hosts";
                    needsHosts = true;
                }
            } else if (without.isEmpty()) {
                reason = "too few hosts can take \"" + declared.name() + "\": " + planner.refusals(type, List.of());
            } else {
                lacking.put(type, without);
            }
        }
        GroupCatalogueCommand command =
                new GroupCatalogueCommand.Place(new GroupCatalogueCommand.Declare(possible, missing.seed()), layouts);
        return new Draft(possible.isEmpty() ? null : command, lacking, reason, needsHosts);
    }
}
