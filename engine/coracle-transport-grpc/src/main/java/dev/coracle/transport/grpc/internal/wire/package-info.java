/**
 * The messages of the protocol, their codecs, the gRPC method descriptors and the meaning of statuses.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support} and {@code tls}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.wire;

import org.jspecify.annotations.NullMarked;
