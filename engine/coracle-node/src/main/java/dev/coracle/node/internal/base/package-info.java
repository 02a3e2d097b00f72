/** The node's settings, life cycle and ticks, and the state that the Raft core last reported. */
@NullMarked
package dev.coracle.node.internal.base;

import org.jspecify.annotations.NullMarked;
