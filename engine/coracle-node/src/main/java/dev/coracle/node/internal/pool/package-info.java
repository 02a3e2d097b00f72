/**
 * Schedules the background workers of many Raft nodes on a small number of threads.
 *
 * <p>This package is internal and may change in any release. It may depend on the public value types and interfaces,
 * and on the internal packages that {@code ARCHITECTURE.md} lists before it.
 */
@NullMarked
package dev.coracle.node.internal.pool;

import org.jspecify.annotations.NullMarked;
