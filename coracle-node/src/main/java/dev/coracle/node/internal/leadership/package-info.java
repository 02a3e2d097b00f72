/**
 * When a node seeks leadership, and when it gives leadership up.
 *
 * <p>May use the API's values and interfaces, and the internal packages before this one in {@code ARCHITECTURE.md}.
 * Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.node.internal.leadership;

import org.jspecify.annotations.NullMarked;
