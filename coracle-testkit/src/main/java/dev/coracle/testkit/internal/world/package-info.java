/**
 * Simulated hosts, their processes and the network between them. Nothing here knows the members of a cluster.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code base} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.world;

import org.jspecify.annotations.NullMarked;
