/**
 * The way of a task to a leader in another process: sending a try, watching its peer, and deciding whether to repeat it.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code command} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.route;

import org.jspecify.annotations.NullMarked;
