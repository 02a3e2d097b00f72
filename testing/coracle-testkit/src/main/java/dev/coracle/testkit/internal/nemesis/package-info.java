/**
 * Chooses the faults of a run. Also implements the faults that depend on the cluster's membership, leader or files.
 *
 * <p>This package may depend on the testkit's other internal packages, except {@code run}. From the public API it may
 * use only value types and interfaces. It is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.nemesis;

import org.jspecify.annotations.NullMarked;
