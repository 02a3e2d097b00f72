/**
 * The work items that the event loop and its background workers exchange, and the queues that carry them.
 *
 * <p>This package is internal and may change in any release. It may depend on the public value types and interfaces,
 * and on the internal packages that {@code ARCHITECTURE.md} lists before it.
 */
@NullMarked
package dev.coracle.node.internal.work;

import org.jspecify.annotations.NullMarked;
