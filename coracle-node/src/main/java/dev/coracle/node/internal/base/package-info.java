/**
 * The node's settings, life cycle and ticks, and the state that the core last reported.
 *
 * <p>May use the API's values and interfaces, and no other internal package.
 * Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.node.internal.base;

import org.jspecify.annotations.NullMarked;
