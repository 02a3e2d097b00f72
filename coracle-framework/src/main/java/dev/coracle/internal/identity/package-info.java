/**
 * Checks that a member is the one that it claims to be.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code tls} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.identity;

import org.jspecify.annotations.NullMarked;
