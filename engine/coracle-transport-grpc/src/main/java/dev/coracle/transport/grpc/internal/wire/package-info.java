/** The messages of the protocol, their codecs, the gRPC method descriptors and the meaning of statuses. */
@NullMarked
package dev.coracle.transport.grpc.internal.wire;

import org.jspecify.annotations.NullMarked;
