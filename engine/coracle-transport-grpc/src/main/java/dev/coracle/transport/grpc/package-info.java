/**
 * Coracle's gRPC transport. Each node has one port, which carries Raft messages, snapshots and request-response calls
 * between nodes, and also serves raftify's {@code raft_service.RaftService}.
 *
 * <p>No code is generated. The gRPC method descriptors are written out in source, and use Coracle's codecs as
 * marshallers.
 */
@NullMarked
package dev.coracle.transport.grpc;

import org.jspecify.annotations.NullMarked;
