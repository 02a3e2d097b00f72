/**
 * Membership changes (joining, promotion and removal), address changes, and leadership transfer.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code identity} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.membership;

import org.jspecify.annotations.NullMarked;
