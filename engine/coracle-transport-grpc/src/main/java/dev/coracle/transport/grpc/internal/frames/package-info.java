/**
 * Calls over plain length-prefixed frames, which bypass gRPC between Coracle nodes.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls} and {@code wire}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.frames;

import org.jspecify.annotations.NullMarked;
