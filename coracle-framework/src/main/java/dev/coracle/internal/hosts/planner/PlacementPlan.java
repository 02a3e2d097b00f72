package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import java.util.List;
import java.util.Map;

/**
 * The placement changes that the planner proposes, with at most one step per group.
 *
 * @param due the steps that can start now
 * @param later the moves that wait for their target host, for missing copies to be replaced, or for moves to be resumed
 * @param obstacles the reasons why some groups cannot be placed as they should be
 * @param reasons the reason for each step that changes a group's hosts, by group name
 * @param lacksHeap whether a replica that needs a host did not fit in some host's heap
 */
public record PlacementPlan(
        List<Rearrange.Step> due,
        List<Rearrange.Step> later,
        List<String> obstacles,
        Map<String, String> reasons,
        boolean lacksHeap) {}
