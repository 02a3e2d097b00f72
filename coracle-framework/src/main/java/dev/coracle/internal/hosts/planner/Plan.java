package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import java.util.List;

/**
 * What the planner wants to change, with at most one step for each group.
 *
 * @param due the steps that can begin now
 * @param later the moves whose targets are busy with others
 * @param obstacles why groups are not where they should be, and cannot get there
 */
public record Plan(List<Rearrange.Step> due, List<Rearrange.Step> later, List<String> obstacles) {}
