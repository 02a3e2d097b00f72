/** Computes the new cluster configuration, and the added and removed members, that result from a membership change. */
@NullMarked
package dev.coracle.raft.confchange;

import org.jspecify.annotations.NullMarked;
