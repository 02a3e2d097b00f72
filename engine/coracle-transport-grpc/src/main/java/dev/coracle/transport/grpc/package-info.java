/**
 * A client for raftify's {@code raft_service.RaftService}, which Coracle's members also serve if the application has
 * this module.
 *
 * <p>No code is generated. The gRPC method descriptors are written out in source, and use Coracle's codecs as
 * marshallers.
 */
@NullMarked
package dev.coracle.transport.grpc;

import org.jspecify.annotations.NullMarked;
