/**
 * Clients outside the cluster: finding the leader, and staying with one cluster.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code verify} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.client;

import org.jspecify.annotations.NullMarked;
