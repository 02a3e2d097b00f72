/**
 * Wrappers that protect a member from failures in application code, and from the reuse of a state machine instance.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code settings} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.application;

import org.jspecify.annotations.NullMarked;
