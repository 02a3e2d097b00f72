/**
 * Interoperability with raftify: the log format and membership protocol of raft-rs's dialect, and the Rust library
 * raftify's gRPC service.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code client} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.raftify;

import org.jspecify.annotations.NullMarked;
