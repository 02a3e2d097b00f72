/** Outgoing connections: the cache of gRPC channels, frame connections and name resolution. */
@NullMarked
package dev.coracle.transport.grpc.internal.dial;

import org.jspecify.annotations.NullMarked;
