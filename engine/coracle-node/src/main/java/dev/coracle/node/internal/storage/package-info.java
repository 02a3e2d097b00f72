/**
 * Writing, reading and recovering the log.
 *
 * <p>This package is internal and may change in any release. It may depend on the public value types and interfaces,
 * and on the internal packages that {@code ARCHITECTURE.md} lists before it.
 */
@NullMarked
package dev.coracle.node.internal.storage;

import org.jspecify.annotations.NullMarked;
