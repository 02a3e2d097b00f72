/**
 * Runs in the root group: creates declared groups, proposes the planner's moves, and distributes the catalogue's
 * changes.
 */
@NullMarked
package dev.coracle.internal.hosts.root;

import org.jspecify.annotations.NullMarked;
