/**
 * The path of a proposal into the log, and from its commit to the state machine's queue.
 *
 * <p>This package is internal and may change in any release. It may depend on the public value types and interfaces,
 * and on the internal packages that {@code ARCHITECTURE.md} lists before it.
 */
@NullMarked
package dev.coracle.node.internal.propose;

import org.jspecify.annotations.NullMarked;
