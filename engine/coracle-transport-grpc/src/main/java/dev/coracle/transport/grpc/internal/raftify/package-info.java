/**
 * raftify's protocol: its gRPC service, and messages and snapshots as unary calls.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire}, {@code frames}, {@code dial}, {@code port}, {@code local}, {@code calls},
 * {@code streams} and {@code snapshots}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.raftify;

import org.jspecify.annotations.NullMarked;
