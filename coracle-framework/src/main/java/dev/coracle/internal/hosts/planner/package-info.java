/**
 * Decides on which hosts the replicas of groups should be. It has no threads and sends nothing.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code catalogue} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.planner;

import org.jspecify.annotations.NullMarked;
