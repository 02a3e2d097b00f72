/**
 * Reads of a member's own state machine.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code command} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.read;

import org.jspecify.annotations.NullMarked;
