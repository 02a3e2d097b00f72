/**
 * The production clock, threads and network that {@code World.real} provides.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code records} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.world;

import org.jspecify.annotations.NullMarked;
