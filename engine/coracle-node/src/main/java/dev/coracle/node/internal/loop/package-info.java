/**
 * The node's event loop, and the classes that pass messages and requests into it.
 *
 * <p>This package is internal and may change in any release. It may depend on the public value types and interfaces,
 * and on the internal packages that {@code ARCHITECTURE.md} lists before it.
 */
@NullMarked
package dev.coracle.node.internal.loop;

import org.jspecify.annotations.NullMarked;
