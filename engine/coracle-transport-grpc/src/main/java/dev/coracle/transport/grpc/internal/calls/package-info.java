/** Requests and their replies, on the client and on the server, over gRPC and over Coracle's own framed protocol. */
@NullMarked
package dev.coracle.transport.grpc.internal.calls;

import org.jspecify.annotations.NullMarked;
