/**
 * The implementation of {@code Codec.records}.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code bytes} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.records;

import org.jspecify.annotations.NullMarked;
