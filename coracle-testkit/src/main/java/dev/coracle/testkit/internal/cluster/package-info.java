/**
 * Starting, stopping and repairing the members of a cluster, and the ways by which clients reach them.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code store} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.cluster;

import org.jspecify.annotations.NullMarked;
