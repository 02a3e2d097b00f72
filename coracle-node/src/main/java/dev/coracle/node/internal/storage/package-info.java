/**
 * Writing, reading and recovering the log.
 *
 * <p>May use the API's values and interfaces, and the internal packages before this one in {@code ARCHITECTURE.md}.
 * Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.node.internal.storage;

import org.jspecify.annotations.NullMarked;
