/**
 * Checks that a member is the one that it claims to be, and decides whether a process with an empty data directory
 * bootstraps a cluster or joins one.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code tls} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.identity;

import org.jspecify.annotations.NullMarked;
