/**
 * Outgoing connections: the cache of gRPC channels, frame connections and name resolution.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire} and {@code frames}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.dial;

import org.jspecify.annotations.NullMarked;
