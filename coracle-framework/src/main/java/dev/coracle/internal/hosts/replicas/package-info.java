/**
 * The replicas of a host: what each borrows from the host, and their starts and stops as the catalogue changes.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code hosts.root} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.replicas;

import org.jspecify.annotations.NullMarked;
