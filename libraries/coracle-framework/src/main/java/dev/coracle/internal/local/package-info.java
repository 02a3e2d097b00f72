/**
 * The local state of a running member: its life cycle, its Raft node, its stores, and the addresses of the other
 * members.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code rpc} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.local;

import org.jspecify.annotations.NullMarked;
