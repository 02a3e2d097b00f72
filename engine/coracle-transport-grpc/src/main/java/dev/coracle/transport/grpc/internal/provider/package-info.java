/** The implementation of the transport's optional gRPC support. */
@NullMarked
package dev.coracle.transport.grpc.internal.provider;

import org.jspecify.annotations.NullMarked;
