/**
 * The way of a task to the leader and back: admission, routing, retries and deadlines.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code local} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.request;

import org.jspecify.annotations.NullMarked;
