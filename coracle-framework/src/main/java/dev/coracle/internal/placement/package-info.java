/**
 * How a host's groups follow the catalogue: their members, and the spread of their leaders.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code member} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.placement;

import org.jspecify.annotations.NullMarked;
