/**
 * Incoming connections: protocol detection, and the limits on connections and on memory for replies.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire}, {@code frames} and {@code dial}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.port;

import org.jspecify.annotations.NullMarked;
