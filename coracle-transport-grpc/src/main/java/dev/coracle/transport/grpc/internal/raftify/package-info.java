/**
 * raftify's protocol: its gRPC service, and messages and snapshots as unary calls.
 *
 * <p>It may use the value types and callback interfaces of the API, and {@code support}, {@code tls}, {@code wire},
 * {@code frames}, {@code dial}, {@code port}, {@code local}, {@code calls}, {@code streams} and {@code snapshots}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.raftify;

import org.jspecify.annotations.NullMarked;
