/**
 * The path of a proposal into the log, and from its commit to the applier's queue.
 *
 * <p>May use the API's values and interfaces, and the internal packages before this one in {@code ARCHITECTURE.md}.
 * Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.node.internal.propose;

import org.jspecify.annotations.NullMarked;
