/**
 * The node's settings, life cycle and ticks, and the state that the Raft core last reported.
 *
 * <p>This package is internal and may change in any release. It may depend on the public value types and interfaces,
 * but on no other internal package.
 */
@NullMarked
package dev.coracle.node.internal.base;

import org.jspecify.annotations.NullMarked;
