/**
 * What a running member knows: its lifecycle, its node, its stores, and where the others listen.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code rpc} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.local;

import org.jspecify.annotations.NullMarked;
