/** Taking, verifying and deleting snapshots, and compacting the log. */
@NullMarked
package dev.coracle.node.internal.snapshot;

import org.jspecify.annotations.NullMarked;
