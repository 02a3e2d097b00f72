/**
 * Runs a host's replicas: starts and stops them as the catalogue changes, and gives them the host's shared resources.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code hosts.root} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.replicas;

import org.jspecify.annotations.NullMarked;
