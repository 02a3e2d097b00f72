/** Decides when a node seeks leadership, and when it gives leadership up. */
@NullMarked
package dev.coracle.node.internal.leadership;

import org.jspecify.annotations.NullMarked;
