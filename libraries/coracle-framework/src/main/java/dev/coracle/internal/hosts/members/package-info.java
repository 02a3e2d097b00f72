/**
 * Runs in each hosted group, and keeps the group's members and leader in line with its record in the cluster's
 * catalogue of groups.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code member} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.members;

import org.jspecify.annotations.NullMarked;
