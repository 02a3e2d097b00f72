/**
 * Assembles and starts a host with many groups, and dispatches the calls that involve more than one group.
 *
 * <p>A replica moves to another host in these steps:
 *
 * <ol>
 *   <li>On the root group's leader, {@code PlacementPlanner} chooses a host with free capacity, and
 *       {@code ReplicaMoveCoordinator} logs the move in the catalogue.
 *   <li>The target's {@code ReplicaLifecycleManager} starts an empty replica.
 *   <li>On the group's leader, {@code MembershipPlanExecutor} adds the new replica as a learner. One joint
 *       configuration change then makes it a voter in place of the old one.
 *   <li>{@code ReplicaChangeReporter} reports the change to the catalogue, and the old replica's
 *       {@code ReplicaLifecycleManager} deletes its files.
 * </ol>
 */
@NullMarked
package dev.coracle.internal.hosts;

import org.jspecify.annotations.NullMarked;
