/**
 * Requests and their replies, on the client and on the server, over gRPC and over Coracle's own framed protocol.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire}, {@code bundles}, {@code frames}, {@code dial}, {@code port} and
 * {@code local}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.calls;

import org.jspecify.annotations.NullMarked;
