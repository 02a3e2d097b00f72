/**
 * Callers' requests, their queue and their deadlines.
 *
 * <p>May use the API's values and interfaces, and the internal packages before this one in {@code ARCHITECTURE.md}.
 * Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.node.internal.request;

import org.jspecify.annotations.NullMarked;
