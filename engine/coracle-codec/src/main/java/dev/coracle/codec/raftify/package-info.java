/** The requests and responses of the gRPC service of raftify, a Raft framework in Rust. */
@NullMarked
package dev.coracle.codec.raftify;

import org.jspecify.annotations.NullMarked;
