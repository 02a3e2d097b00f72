/**
 * A member's data directory and the files in it.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code checkpoint} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.directory;

import org.jspecify.annotations.NullMarked;
