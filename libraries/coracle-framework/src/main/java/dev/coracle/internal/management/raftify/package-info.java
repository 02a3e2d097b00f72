/**
 * Interoperability with raftify: the log format and membership protocol of raft-rs's dialect, and the Rust library
 * raftify's gRPC service.
 */
@NullMarked
package dev.coracle.internal.management.raftify;

import org.jspecify.annotations.NullMarked;
