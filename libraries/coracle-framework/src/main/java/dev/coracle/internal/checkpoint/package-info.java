/**
 * Checkpoints, which are the snapshots of disk-based state machines: their files, and their conversion to and from
 * streams.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code state} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.checkpoint;

import org.jspecify.annotations.NullMarked;
