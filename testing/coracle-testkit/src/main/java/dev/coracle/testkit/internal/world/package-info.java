/**
 * Simulated hosts, their processes and the network between them. Nothing here knows the members of a cluster.
 *
 * <p>Of the testkit's internal packages, this one may depend only on {@code base}. From the public API it may use only
 * value types and interfaces. It is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.world;

import org.jspecify.annotations.NullMarked;
