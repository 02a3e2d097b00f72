/**
 * Runs in the root group: declares groups, logs the planner's moves, and passes the catalogue's changes on.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code hosts.members} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.root;

import org.jspecify.annotations.NullMarked;
