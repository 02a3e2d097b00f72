/**
 * The futures that are returned to applications, and the dispatch of their callbacks.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code application} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.future;

import org.jspecify.annotations.NullMarked;
