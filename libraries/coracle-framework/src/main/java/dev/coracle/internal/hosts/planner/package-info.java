/**
 * Decides which hosts should run each group's replicas. This package has no threads and sends no messages.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code catalogue} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.planner;

import org.jspecify.annotations.NullMarked;
