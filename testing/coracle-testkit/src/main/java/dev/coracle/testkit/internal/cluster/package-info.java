/**
 * Starting, stopping and repairing the members of a cluster, and the ways by which clients reach them.
 *
 * <p>This package may depend on the testkit's other internal packages, except {@code nemesis} and {@code run}. From the
 * public API it may use only value types and interfaces. It is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.cluster;

import org.jspecify.annotations.NullMarked;
