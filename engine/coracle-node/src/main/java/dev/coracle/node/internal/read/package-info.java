/** Linearizable reads and leader leases. */
@NullMarked
package dev.coracle.node.internal.read;

import org.jspecify.annotations.NullMarked;
