/**
 * Verification that all members have the same state at one log index.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code backup} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.verify;

import org.jspecify.annotations.NullMarked;
