/**
 * The work items that the loop and the other agents exchange, and the queues that carry them.
 *
 * <p>May use the API's values and interfaces, and the internal packages before this one in {@code ARCHITECTURE.md}.
 * Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.node.internal.work;

import org.jspecify.annotations.NullMarked;
