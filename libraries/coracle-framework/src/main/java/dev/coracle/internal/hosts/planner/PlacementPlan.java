package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The changes to the placement of replicas that the planner proposes, with at most one step per group.
 *
 * @param due the steps that can start now
 * @param later the replica moves that cannot start yet, because their target host is not ready, lost replicas must be
 *     replaced first, or moves are paused
 * @param obstacles the reasons why some groups cannot be placed as configured
 * @param reasons the reason for each step that changes a group's hosts, by group name
 * @param lacksHeap whether any host was rejected for a new replica because it has too little free heap
 * @param awaitingNewHost the groups whose missing replica no voting host can take, while a new host awaits promotion
 */
public record PlacementPlan(
        List<Rearrange.Step> due,
        List<Rearrange.Step> later,
        List<String> obstacles,
        Map<String, String> reasons,
        boolean lacksHeap,
        Set<String> awaitingNewHost) {}
