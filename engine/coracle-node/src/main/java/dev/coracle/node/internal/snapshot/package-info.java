/**
 * Taking, verifying and deleting snapshots, and compacting the log.
 *
 * <p>This package is internal and may change in any release. It may depend on the public value types and interfaces,
 * and on the internal packages that {@code ARCHITECTURE.md} lists before it.
 */
@NullMarked
package dev.coracle.node.internal.snapshot;

import org.jspecify.annotations.NullMarked;
