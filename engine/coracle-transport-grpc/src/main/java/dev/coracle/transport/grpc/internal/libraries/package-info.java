/** The checks that the application's gRPC and Netty artifacts work together. */
@NullMarked
package dev.coracle.transport.grpc.internal.libraries;

import org.jspecify.annotations.NullMarked;
