/**
 * Assembles and starts a host with many groups, and dispatches the calls that involve more than one group.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code hosts.admin} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts;

import org.jspecify.annotations.NullMarked;
