/** Unary gRPC calls: the channels that carry them, and the server that accepts them. */
@NullMarked
package dev.coracle.transport.grpc.internal.unary;

import org.jspecify.annotations.NullMarked;
