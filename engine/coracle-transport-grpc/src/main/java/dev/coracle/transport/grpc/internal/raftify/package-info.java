/** raftify's protocol: its gRPC service, and messages and snapshots as unary calls. */
@NullMarked
package dev.coracle.transport.grpc.internal.raftify;

import org.jspecify.annotations.NullMarked;
