/**
 * Runs in the root group: creates declared groups, proposes the planner's moves, and distributes the catalogue's
 * changes.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code hosts.members} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.root;

import org.jspecify.annotations.NullMarked;
