package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import java.util.List;
import java.util.Map;

/**
 * What the planner wants to change, with at most one step for each group.
 *
 * @param due the steps that can begin now
 * @param later the moves that wait for their targets, for missing copies, or for the end of a pause
 * @param obstacles why groups are not where they should be, and cannot get there
 * @param reasons why a step changes the hosts of a group, by its name
 * @param lacksHeap whether a replica that needs a host did not fit into a heap
 */
public record Plan(
        List<Rearrange.Step> due,
        List<Rearrange.Step> later,
        List<String> obstacles,
        Map<String, String> reasons,
        boolean lacksHeap) {}
