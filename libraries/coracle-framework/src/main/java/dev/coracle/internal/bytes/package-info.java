/**
 * The reader and writer of the framework's binary encodings.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code base} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.bytes;

import org.jspecify.annotations.NullMarked;
