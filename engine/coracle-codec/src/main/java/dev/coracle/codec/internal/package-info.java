/** Encoders and decoders for etcd's raftpb, raft-rs's eraftpb and raftify's service, without generated code. */
@NullMarked
package dev.coracle.codec.internal;

import org.jspecify.annotations.NullMarked;
