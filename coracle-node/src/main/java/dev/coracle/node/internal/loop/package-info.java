/**
 * The order of one turn of the loop, and the steps that take in messages and requests.
 *
 * <p>May use the API's values and interfaces, and the internal packages before this one in {@code ARCHITECTURE.md}.
 * Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.node.internal.loop;

import org.jspecify.annotations.NullMarked;
