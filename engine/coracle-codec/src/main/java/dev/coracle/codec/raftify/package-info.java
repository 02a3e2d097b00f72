/**
 * The messages of raftify's gRPC service {@code raft_service.RaftService}, each as a record with its
 * codec. The same service also carries Raft messages, which {@link dev.coracle.codec.internal.RaftRsCodec} encodes.
 */
@NullMarked
package dev.coracle.codec.raftify;

import org.jspecify.annotations.NullMarked;
