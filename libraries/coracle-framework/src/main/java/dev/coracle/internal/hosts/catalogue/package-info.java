/**
 * The state machine of a host's root group: which groups exist, and on which hosts their replicas are.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code state} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.catalogue;

import org.jspecify.annotations.NullMarked;
