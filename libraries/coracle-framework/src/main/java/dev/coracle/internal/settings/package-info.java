/**
 * A member's settings and their validation.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code world} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.settings;

import org.jspecify.annotations.NullMarked;
