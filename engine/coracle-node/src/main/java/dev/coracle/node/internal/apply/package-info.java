/** Applies committed entries to the state machine, and serves reads from it. */
@NullMarked
package dev.coracle.node.internal.apply;

import org.jspecify.annotations.NullMarked;
