/**
 * Single calls between processes: their kinds, small messages and failures.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code directory} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.rpc;

import org.jspecify.annotations.NullMarked;
